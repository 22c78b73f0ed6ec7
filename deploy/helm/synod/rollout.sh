#!/bin/sh
# Evicts the outdated pods of a release, and ends its founding when all members are ready.
# The disruption budget refuses an eviction while another member is not ready. So this script may fail, or run twice.
# usage: rollout.sh RELEASE rollout|strategy    The second task only takes the updates away from Kubernetes.
set -u
release=$1
account=/var/run/secrets/kubernetes.io/serviceaccount
namespace=namespaces/$(cat "$account/namespace")

call() {
  path=$1
  shift
  echo "Authorization: Bearer $(cat "$account/token")" |
    curl --silent --show-error --fail --max-time 30 --cacert "$account/ca.crt" --header @- "$@" \
      "https://kubernetes.default.svc/$path?pretty=true"
}

# Prints the first value with a name in indented JSON.
field() {
  printf '%s\n' "$1" | sed -n "s/^ *\"$2\": \"*\([^\",]*\).*/\1/p" | head -n 1
}

# Succeeds if all members are up to date and ready.
pass() {
  state=$(call "apis/apps/v1/$namespace/statefulsets/$release") || return
  [ "$(field "$state" generation)" = "$(field "$state" observedGeneration)" ] || return
  members=$(field "$state" replicas)
  for number in $(seq "$((members - 1))" -1 0); do
    name=$release-$number
    pod=$(call "api/v1/$namespace/pods/$name") || continue
    if [ "$(field "$pod" controller-revision-hash)" != "$(field "$state" updateRevision)" ]; then
      echo "Evicting $name. The error 429 means that another member is not ready."
      call "api/v1/$namespace/pods/$name/eviction" --header 'Content-Type: application/json' --output /dev/null \
        --data "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$name\"}}"
    fi
  done
  [ "$(field "$state" updatedReplicas)" = "$members" ] && [ "$(field "$state" readyReplicas)" = "$members" ] &&
    call "api/v1/$namespace/configmaps/$release-founding" --request PATCH --output /dev/null \
      --header 'Content-Type: application/merge-patch+json' --data '{"data": {"FOUNDING_ENDED": "true"}}'
}

if [ "$2" = strategy ]; then
  call "apis/apps/v1/$namespace/statefulsets/$release" --request PATCH --output /dev/null \
    --header 'Content-Type: application/merge-patch+json' \
    --data '{"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}}'
  exit
fi
trap 'exit 1' TERM
until pass; do sleep 2; done
echo "All members are up to date and ready."
