# The bar at the top of the site. The pages of the manual are in docs/toc.yml.
- name: Manual
  href: docs/
  topicHref: docs/start/a-first-cluster.md
- name: API
  href: api/
  topicUid: Synod.Client
- name: Play with Paxos
  href: explorer/index.html
