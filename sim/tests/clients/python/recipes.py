"""Tests the recipes of policy.py against the cluster at the given URL: see clients_test.go."""
import sys
import unittest
from unittest import mock

from opensearchpy import MultiSearch, OpenSearch, Search, TransportError, helpers
from policy import PatientTransport, patiently

URL = sys.argv.pop()


class Recipes(unittest.TestCase):
    def setUp(self) -> None:
        self.client = OpenSearch(URL)
        self.addCleanup(self.client.close)
        self.addCleanup(mock.patch.stopall)
        self.backoff = mock.patch("policy.time").start().sleep
        helpers.bulk(self.client, ({"_index": "numbers", "_id": n, "n": n} for n in range(10)), refresh=True)

    def inject(self, count: int, kind: str = "throttle") -> None:
        self.client.http.put("/_wlmsim/throttle", body={"next": count, "kind": kind})

    def two_searches(self, index: str = "numbers") -> MultiSearch:
        return MultiSearch(using=self.client, index=index).add(Search()).add(Search())

    def scan(self, client: OpenSearch) -> list[int]:
        """Scans all numbers, with two 429s in the middle."""
        found = []
        for hit in helpers.scan(client, index="numbers", size=3):
            found.append(hit["_source"]["n"])
            if len(found) == 4:
                self.inject(2)
        return sorted(found)

    def test_multi_search_retries_each_kind_of_429(self) -> None:
        for kind in ("throttle", "resources", "pool"):
            self.inject(1, kind)
            self.assertEqual([len(r) for r in patiently(self.two_searches().execute)], [10, 10], kind)
        self.assertEqual(self.backoff.call_count, 3)

    def test_multi_search_gives_up(self) -> None:
        self.inject(10)
        self.assertRaises(TransportError, patiently, self.two_searches().execute)
        self.assertEqual(self.backoff.call_count, 4)

    def test_multi_search_does_not_retry_other_errors(self) -> None:
        self.assertRaises(TransportError, patiently, self.two_searches("missing").execute)
        self.backoff.assert_not_called()

    def test_scan_returns_each_document_once(self) -> None:
        self.assertRaises(TransportError, self.scan, self.client)
        self.inject(1)
        with OpenSearch(URL, transport_class=PatientTransport) as patient:
            self.assertEqual(self.scan(patient), list(range(10)))
            self.inject(1, "pool")
            self.assertRaises(TransportError, self.scan, patient)
        self.assertEqual(self.backoff.call_count, 3)

    def test_count_is_retried(self) -> None:
        self.inject(2)
        with OpenSearch(URL, transport_class=PatientTransport) as patient:
            self.assertEqual(patient.count(index="numbers")["count"], 10)


unittest.main()
