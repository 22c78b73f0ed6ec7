#!/bin/sh
# Creates the secrets of a release, names the volumes that found its cluster, and evicts its outdated pods.
# The first two happen once. The disruption budget refuses an eviction while another member is not ready.
# So this script may fail, or run twice.
# usage: rollout.sh RELEASE rollout|strategy INSECURE REMEDY    The second task takes the updates away from Kubernetes.
set -u
release=$1
insecure=$3
remedy=$4
account=/var/run/secrets/kubernetes.io/serviceaccount
# The kubelet sets these variables. The name of the service would need the cluster's DNS, and a certificate with it.
case ${KUBERNETES_SERVICE_HOST:?} in
  *:*) server=https://[$KUBERNETES_SERVICE_HOST]:$KUBERNETES_SERVICE_PORT ;;
  *) server=https://$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT ;;
esac
namespace=namespaces/$(cat "$account/namespace")
statefulset=apis/apps/v1/$namespace/statefulsets/$release
founding=api/v1/$namespace/configmaps/$release-founding
secrets=api/v1/$namespace/secrets/$release-secrets

call() {
  path=$1
  shift
  echo "Authorization: Bearer $(cat "$account/token")" |
    curl --silent --show-error --fail --max-time 30 --cacert "$account/ca.crt" --header @- "$@" \
      --globoff "$server/$path?pretty=true"
}

change() {
  call "$1" --request PATCH --output /dev/null --header 'Content-Type: application/merge-patch+json' --data "$2"
}

# Prints the first value with a name in indented JSON.
field() {
  printf '%s\n' "$1" | sed -n "s/^ *\"$2\": \"*\([^\",]*\).*/\1/p" | head -n 1
}

has() {
  printf '%s\n' "$1" | grep -q -F -e "$2"
}

# Sets a key that an object lacks. The version fails the request if another job has been quicker.
# Arguments: the path, the section, the key and its value.
set_once() {
  object=$(call "$1") || return
  version="\"metadata\": {\"resourceVersion\": \"$(field "$object" resourceVersion)\"}"
  [ -n "$(field "$object" "$3")" ] || change "$1" "{$version, \"$2\": {\"$3\": \"$4\"}}"
}

random() {
  od -A n -N 16 -t x1 /dev/urandom | tr -d ' \n'
}

# Finds the outdated pods, whether one of them is open, and the founders. Those are empty while a pod is silent.
read_pods() {
  outdated='' is_early='' is_open='' tickets='' is_silent='' has_run=''
  for number in $(seq "$((members - 1))" -1 0); do
    pod=$(call "api/v1/$namespace/pods/$release-$number") || return
    if [ "$(field "$pod" controller-revision-hash)" != "$(field "$state" updateRevision)" ]; then
      outdated="$outdated $release-$number"
      ! has "$pod" "\"$release-secrets\"" || is_early=true
    fi
    # Only a pod of the chart 0.5.0 lacks the secrets.
    if ! has "$pod" "\"$release-secrets\"" &&
      ! { has "$pod" '"--require-auth' && has "$pod" '"--peer-cert-file'; }; then
      is_open=true
    fi
    # A pod that ends can be from an earlier installation, whose claims are deleted.
    if [ -n "$(field "$pod" deletionTimestamp)" ]; then
      is_silent=true
      continue
    fi
    # A pod gets past its init containers only with data, or after the founders are named.
    [ "$(field "$pod" phase)" = Pending ] || has_run=true
    ticket=$(printf '%s\n' "$pod" | sed -n 's/^ *"message": "empty volume \([0-9a-f]*\).*/\1/p' | head -n 1)
    [ -n "$ticket" ] || is_silent=true
    tickets="$tickets $ticket"
  done
  if [ -n "$has_run" ]; then
    founders=none
  elif [ -n "$is_silent" ]; then
    founders=''
  else
    founders=$tickets
  fi
}

# A member with the password of root would turn authentication on, and so shut out the clients of an open cluster.
# No pod starts without the secrets. The note outlasts the last open pod, which the drain of a node can replace.
check_consent() {
  if [ "$insecure" = true ]; then
    change "$founding" '{"data": {"wasOpen": null}}'
    return
  fi
  [ -z "$is_open" ] || set_once "$founding" data wasOpen true || return
  notes=$(call "$founding") || return
  if [ -n "$(field "$notes" wasOpen)" ]; then
    echo "$remedy"
    return 1
  fi
}

# Succeeds if all members are up to date and ready.
pass() {
  state=$(call "$statefulset") || return
  [ "$(field "$state" generation)" = "$(field "$state" observedGeneration)" ] || return
  members=$(field "$state" replicas)
  read_pods && check_consent || return
  # An outdated pod that waits for the secrets can be from a refused upgrade, so it must be gone first.
  if [ -z "$is_early" ]; then
    set_once "$secrets" stringData cluster-secret "$(random)" || return
    set_once "$secrets" stringData root-password "$(random)" || return
  fi
  if [ -n "$founders" ]; then
    set_once "$founding" data founders "$founders" || return
  else
    echo "Waiting until each pod has looked at its volume."
  fi
  for name in $outdated; do
    echo "Evicting $name. The error 429 means that another member is not ready."
    call "api/v1/$namespace/pods/$name/eviction" --header 'Content-Type: application/json' --output /dev/null \
      --data "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$name\"}}"
  done
  [ "$(field "$state" updatedReplicas)" = "$members" ] && [ "$(field "$state" readyReplicas)" = "$members" ]
}

if [ "$2" = strategy ]; then
  change "$statefulset" '{"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}}'
  exit
fi
trap 'exit 1' TERM
until pass; do sleep 2; done
echo "All members are up to date and ready."
