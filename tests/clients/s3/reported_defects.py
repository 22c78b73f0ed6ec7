"""Defects that users have reported for other S3 servers. A comment names the repository and the report on GitHub."""
import http.client
import os
import pathlib
import re
import socket
import unittest
import urllib.parse

from boto3_rules import MIB, URL, InBucket, boto3, botocore, s3, send, signed


def presigned(method, path, query):
    request = botocore.awsrequest.AWSRequest(method, URL + path, params=query)
    botocore.auth.S3SigV4QueryAuth(boto3.DEFAULT_SESSION.get_credentials(), "s3", "anywhere").add_auth(request)
    return request.prepare().url


class ReportedDefects(InBucket):
    def begin(self):
        self.upload = self.key | {"UploadId": s3.create_multipart_upload(**self.key)["UploadId"]}

    def part(self, number, body):
        return {"PartNumber": number, "ETag": s3.upload_part(**self.upload, PartNumber=number, Body=body)["ETag"]}

    def complete(self, parts):
        return s3.complete_multipart_upload(**self.upload, MultipartUpload={"Parts": parts})["ETag"]

    def refusal(self, **more):
        with self.assertRaises(s3.exceptions.ClientError) as caught:
            self.get(**more)
        return caught.exception.response["Error"], caught.exception.response["ResponseMetadata"]["HTTPHeaders"]

    def test_a_resent_part_replaces_the_first_and_is_read_by_its_number(self):  # minio/minio 12609, 9914
        self.begin()
        bodies = [os.urandom(5 * MIB), b"tail"]
        old = self.part(1, b"old")
        parts = [self.part(n, body) for n, body in enumerate(bodies, 1)]
        self.assertEqual(parts[0], self.part(1, bodies[0]))
        self.fails("InvalidPart", self.complete, parts=[old])
        self.complete(parts)
        self.fails("NoSuchUpload", self.part, number=2, body=b"late")
        for n, body in enumerate(bodies, 1):
            head = s3.head_object(**self.key, PartNumber=n)
            self.assertEqual((2, len(body)), (head["PartsCount"], head["ContentLength"]))
            self.assertTrue(body == self.get(PartNumber=n))

    def test_a_range_beside_a_part_number_is_refused(self):
        s3.put_object(**self.key, Body=b"abc")
        self.fails("InvalidRequest", self.get, PartNumber=1, Range="bytes=1-1")

    def test_a_malformed_part_number_stores_nothing(self):  # seaweedfs/seaweedfs 1909, minio/minio 17269
        self.begin()
        for number in "2aaa", "0", "-1", "10001", "":
            query = f"?partNumber={number}&uploadId={self.upload['UploadId']}"
            self.assertIn("InvalidArgument", signed("PUT", self.path + query, b"x"))
        self.fails("NoSuchKey", self.get)

    def test_only_the_same_completion_can_be_repeated(self):  # minio/minio 13318
        self.begin()
        one, two = self.part(1, b"one"), self.part(2, b"two")
        self.assertEqual(self.complete([one]), self.complete([one]))
        for other in [two], [one, two], [one | {"ETag": "no digest"}]:
            self.fails("NoSuchUpload", self.complete, parts=other)

    def test_a_refused_range_states_the_size(self):  # minio/minio 19648, 20844, 12543
        s3.put_object(**self.key)
        self.fails("PreconditionFailed", self.get, Range="bytes=5-", IfMatch="other")
        for text in "bytes=-5", "bytes=0-9":
            error, headers = self.refusal(Range=text)
            self.assertEqual(("InvalidRange", "0", text, "bytes */0"), (
                error["Code"], error.get("ActualObjectSize"), error.get("RangeRequested"), headers.get("content-range")))

    def test_not_modified_renews_a_cache(self):  # leo-project/leofs 848
        etag = s3.put_object(**self.key, CacheControl="max-age=9")["ETag"]
        self.assertEqual("max-age=9", self.refusal(IfNoneMatch=etag)[1].get("cache-control"))

    def test_a_weak_tag_counts_only_for_if_none_match(self):
        weak = "W/" + s3.put_object(**self.key)["ETag"]
        self.fails("304", self.get, IfNoneMatch=weak)
        self.fails("PreconditionFailed", self.get, IfMatch=weak)
        self.assertIn("PreconditionFailed", signed("PUT", self.path, headers={"If-None-Match": weak}))

    def test_a_file_name_outside_ascii_keeps_its_disposition(self):  # minio/minio 16159
        s3.put_object(**self.key)
        for sent, expected in [('attachment; filename="à; \\"b"', "attachment; filename*=UTF-8''%C3%A0%3B%20%22b"),
                               ("inline; filename=à b; size=1", "inline; filename*=UTF-8''%C3%A0%20b; size=1"),
                               ("inline; filename=\"à\"; filename*=UTF-8''a", "inline; filename*=UTF-8''a"),
                               ('inline; filename="a"', 'inline; filename="a"')]:
            self.assertEqual(expected, s3.get_object(**self.key, ResponseContentDisposition=sent)["ContentDisposition"])

    def test_a_presigned_url_carries_metadata_and_tags(self):  # scality/cloudserver 4281
        query = {"X-Amz-Meta-A": "b", "x-amz-tagging": "c=d", "x-amz-checksum-crc32": "AAAAAA=="}
        self.assertEqual("", send("PUT", presigned("PUT", self.path, query), b"x"))
        self.assertEqual({"a": "b"}, s3.head_object(**self.key)["Metadata"])
        self.assertEqual([{"Key": "c", "Value": "d"}], s3.get_object_tagging(**self.key)["TagSet"])
        self.assertEqual("", send("PUT", presigned("PUT", self.path, {"x-amz-meta-empty": ""}), b"x"))
        self.assertIn("InvalidArgument", send("PUT", presigned("PUT", self.path, {"x-amz-meta-\r\n": "a"}), b"x"))

    def test_a_presigned_copy_copies(self):
        s3.put_object(**self.key, Body=b"x")
        send("PUT", presigned("PUT", self.path + "2", {"x-amz-copy-source": self.path}))
        self.assertEqual(b"x", self.get(Key="k2"))

    def test_a_presigned_url_cannot_ask_for_encryption(self):
        url = presigned("PUT", self.path, {"x-amz-server-side-encryption": "AES256"})
        self.assertIn("NotImplemented", send("PUT", url, b"x"))

    def test_the_holder_of_a_presigned_url_cannot_add_a_header_to_its_query(self):
        url = presigned("PUT", self.path, {}) + "&" + urllib.parse.urlencode({"x-amz-copy-source": "/bucket/secret"})
        self.assertIn("SignatureDoesNotMatch", send("PUT", url))

    def test_a_wrong_signature_names_what_a_proxy_has_changed(self):
        url = presigned("GET", self.path, {})
        self.assertIn("for the host 127.0.0.1:1.", send("GET", url, headers={"Host": "127.0.0.1:1"}))
        url = url.replace("SignedHeaders=host", "SignedHeaders=host%3Bx-amz-meta-a_b")
        self.assertIn("header x-amz-meta-a_b has not arrived", send("GET", url))

    def test_the_kernel_does_not_hide_the_progress_of_a_slow_download(self):
        s3.put_object(**self.key, Body=bytes(12 * MIB))
        connection = http.client.HTTPConnection(URL.removeprefix("http://"), timeout=60)
        self.addCleanup(connection.close)
        connection.connect()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, MIB // 8)
        connection.request("GET", presigned("GET", self.path, {}).removeprefix(URL))
        ports = rf":{connection.port:04X} \w+:{connection.sock.getsockname()[1]:04X}"
        answer = connection.getresponse()
        while answer.read(MIB // 8):
            for queued in re.findall(ports + r" 01 (\w+):", pathlib.Path("/proc/net/tcp").read_text()):
                self.assertLess(int(queued, 16), MIB)

    def test_pages_end_with_any_delimiter(self):  # minio/minio 20682
        for key in "a-1", "a-2", "b++ -1", "c":
            s3.put_object(Bucket=self.bucket, Key=key)
        self.assertEqual(["a-", "b++ -"], self.listed("list_objects_v2", "CommonPrefixes[].Prefix", Delimiter="-"))

    def test_keys_with_spaces_are_copied_and_deleted(self):  # seaweedfs/seaweedfs 5748, minio/minio 6935
        for key in "a b", " ", "a+%20?b ":
            source = self.key | {"Key": key}
            s3.put_object(**source, Body=key)
            s3.copy_object(Bucket=self.bucket, Key=key + " ", CopySource=source | {"VersionId": "null"})
            self.assertEqual(key.encode(), self.get(Key=key + " "))
            s3.delete_object(**source)
            s3.delete_objects(Bucket=self.bucket, Delete={"Objects": [{"Key": key + " "}]})
        self.assertEqual([], self.listed("list_objects_v2", "Contents"))

    def test_a_put_can_follow_an_empty_put(self):  # minio/minio 11245
        for body in b"", b"x":
            s3.put_object(**self.key, Body=body)
        self.assertEqual(b"x", self.get())


if __name__ == "__main__":
    unittest.main()
