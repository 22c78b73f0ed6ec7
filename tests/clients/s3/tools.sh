#!/usr/bin/env bash
# tools.sh aws|s3cmd|rclone: copies a directory to $S3_URL and back, and removes it. S3ClientTests runs it.
set -euxo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p in/deep out
head -c 11000000 /dev/urandom >in/large
echo small >'in/deep/a b+c&ü%41.txt'
touch in/empty
unset AWS_CA_BUNDLE
export LC_ALL=C.UTF-8

case $1 in
  aws)
    tool() { aws s3 --endpoint-url "$S3_URL" "$@"; }
    tool sync in s3://bucket/first
    tool mv --recursive s3://bucket/first s3://bucket/second
    tool sync s3://bucket/second out
    tool rb --force s3://bucket
    ;;
  s3cmd)
    tool() { s3cmd -c /dev/null --no-ssl --host "${S3_URL#*//}" --host-bucket "${S3_URL#*//}" "$@"; }
    tool mb s3://files
    tool sync --multipart-chunk-size-mb 5 in/ s3://files/first/
    tool info s3://files/first/large
    tool mv --recursive s3://files/first/ s3://files/second/
    tool sync s3://files/second/ out/
    tool rb --recursive --force s3://files
    ;;
  rclone)
    tool() { rclone --config '' --retries 1 --s3-provider Other --s3-env-auth --s3-endpoint "$S3_URL" "$@"; }
    tool sync --s3-upload-cutoff 5M in :s3:files/first
    tool move :s3:files/first :s3:files/second
    tool check in :s3:files/second
    tool sync :s3:files/second out
    tool purge :s3:files
    ;;
esac
diff -r in out
