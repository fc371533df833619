import json, subprocess
from opensearchpy import OpenSearch

up = subprocess.Popen("wlmsim up --http 127.0.0.1:0 --format json --exit-with-parent".split(), stdout=subprocess.PIPE)
client = OpenSearch([node["url"] for node in json.loads(up.stdout.readline())["nodes"]])
client.index(index="films", id="1", body={"title": "Up"}, refresh=True)
client.http.put("/_wlmsim/throttle", body={"next": 1})
print(client.search(index="films", ignore=429)["status"])                   # 429
print(client.search(index="films")["hits"]["hits"][0]["_source"]["title"])  # Up
up.terminate(); up.wait()
