import random, time
from opensearchpy import Transport, TransportError

def is_429(e):
    if e.status_code == "N/A" and isinstance(e.info, dict):  # an item of the DSL's MultiSearch has no status
        causes = [e.info, e.info.get("caused_by", {}), *e.info.get("root_cause", [])]
        return any(cause.get("type") == "rejected_execution_exception" for cause in causes)
    return e.status_code == 429

def patiently(search, attempts=5, retry=is_429):  # patiently(lambda: client.search(...)), patiently(multi_search.execute)
    for attempt in range(1, attempts + 1):
        try:
            return search()
        except TransportError as e:
            if not retry(e) or attempt == attempts:
                raise
        time.sleep(0.1 * 2**attempt * random.uniform(0.5, 1))

class PatientTransport(Transport):  # helpers.scan(OpenSearch(urls, transport_class=PatientTransport), ...)
    def perform_request(self, method, url, params=None, *args, **kwargs):
        send = super().perform_request  # it removes options from params, so each attempt gets a copy
        attempts = 5 if url.endswith(("/_search", "/_search/scroll", "/_count")) else 1
        return patiently(lambda: send(method, url, dict(params or {}), *args, **kwargs), attempts,
                         retry=lambda e: e.error == "rejected_execution_exception")  # not a full pool
