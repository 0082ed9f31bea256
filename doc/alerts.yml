# SPDX-License-Identifier: MIT
# Rules for Prometheus, for agents whose /metrics it scrapes (doc/api.md). `promtool check rules` passes.
groups:
  - name: actord
    rules:
      - alert: NobodyLeads
        expr: sum by (group) (actord_leader) == 0
        for: 1m
        annotations:
          summary: "No node has had the turn of group {{ $labels.group }} for a minute."
      - alert: NoSteadyLeader
        expr: sum by (group) (actord_steady_leader) == 0
        for: 2m
        annotations:
          summary: "Group {{ $labels.group }} has had no steady leader for two minutes."
      - alert: TwoSteadyLeaders
        expr: sum by (group) (actord_steady_leader) > 1
        for: 1m
        annotations:
          summary: "Group {{ $labels.group }} has several steady leaders: its network is partitioned, or its gap is too short."
      - alert: LinkDown
        expr: actord_link_up == 0
        for: 1m
        annotations:
          summary: "The agent at {{ $labels.instance }} does not reach the others."
  - name: actord-strict
    rules:
      - alert: StrictNoQuorum
        expr: actord_strict_quorum == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} has no quorum in group {{ $labels.group }}; `actorctl strict status` names the cause."
      - alert: StrictVoterMissing
        expr: actord_strict_voters_reachable < actord_strict_voters and actord_leader == 1
        for: 5m
        annotations:
          summary: "The leader of group {{ $labels.group }} can count on only {{ $value }} of its voters."
      - alert: StrictTwoVoters
        expr: max by (group) (actord_strict_voters) == 2
        for: 15m
        annotations:
          summary: "Group {{ $labels.group }} has two voters, and stops when either fails."
      - alert: StrictFrequentElections
        expr: max by (group) (changes(actord_strict_term[15m])) > 5
        annotations:
          summary: "Group {{ $labels.group }} keeps changing its term: its links or disks are too slow for --election."
      - alert: StrictMemberLags
        expr: actord_strict_lag_entries > 1000
        for: 5m
        annotations:
          summary: "A member of group {{ $labels.group }} is {{ $value }} entries behind the leader."
      - alert: StrictMemoryAlmostFull
        expr: max by (group) (actord_strict_memory_bytes / actord_strict_memory_limit_bytes) > 0.9
        for: 5m
        annotations:
          summary: "The objects of group {{ $labels.group }} use {{ $value | humanizePercentage }} of --strict-memory."
      - alert: StrictSlowDisk
        expr: rate(actord_strict_flush_seconds_total[5m]) / rate(actord_strict_flushes_total[5m]) > 0.25
        for: 10m
        annotations:
          summary: "A flush of group {{ $labels.group }} takes {{ $value | humanizeDuration }} at {{ $labels.instance }}."
      - alert: StrictDiskStalled
        expr: actord_strict_flush_running_seconds > 10
        annotations:
          summary: "A flush of group {{ $labels.group }} hangs at {{ $labels.instance }}."
