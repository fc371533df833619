import random, time
from opensearchpy import TransportError

def patiently(search, attempts=5):  # patiently(lambda: client.search(...))
    for attempt in range(1, attempts + 1):
        try:
            return search()
        except TransportError as e:
            if e.status_code != 429 or attempt == attempts:
                raise
        time.sleep(0.1 * 2**attempt * random.uniform(0.5, 1))
