"""Searches once and prints what the application gets: see clients_test.go."""
import sys
from opensearchpy import OpenSearch, TransportError
from policy import patiently

mode, *urls = sys.argv[1:]
client = OpenSearch(urls)
search = lambda: client.search(index="logs")
try:
    if mode == "msearch":
        print("no error; items", *(item["status"] for item in client.msearch(index="logs", body=[{}] * 4)["responses"]))
    else:
        patiently(search) if mode == "policy" else search()
        print("hits")
except TransportError as e:
    print(f"`{type(e).__name__}`")
