# Chat commands of release 0.1.0 with their options (! needed, = only these values), and what else people type for them.
# People, buttons and scripts use them: a release adds its own, and nothing is taken away.
options:
  alert ack: id!
  alert list: state=open|all cluster
  alert show: id!
  alert silence: node vmid kind for reason cluster
  alert snooze: id! for reason
  alert test: severity=notice|warning|error|critical cluster
  alert unsilence: id! reason cluster
  approval list: state=open|waiting|all
  approval show: id! part
  audit show: id person vmid action since until page
  backup list: vmid cluster
  backup run: vmid! storage reason cluster
  can: action! vmid person cluster
  cluster status: cluster
  ct create: hostname! node vmid template storage disk cores memory start=yes|no replicate tags person sudo=yes|no expires docker=yes|no setup reason cluster
  ct destroy: vmid! confirm reason cluster
  ct list: node tag cluster
  ct reboot: vmid! timeout reason cluster
  ct show: vmid! cluster
  ct shutdown: vmid! timeout reason cluster
  ct start: vmid! reason cluster
  ct stop: vmid! reason cluster
  ct unlock: vmid! reason cluster
  factor reset: person! reason cluster
  file restore: vmid! path! from! overwrite=yes|no reason cluster
  file show: vmid! path! from cluster
  file undo: run! reason cluster
  file versions: vmid! path! before cluster
  help: command
  node list: cluster
  node show: node! cluster
  person add: person! github! name reason cluster
  person list: cluster
  person prove: id! signature!
  person remove: person! reason cluster
  quorum: cluster details=yes|no
  readonly off: reason cluster
  readonly on: reason! for until cluster
  readonly show: ""
  replication add: vmid! target! schedule reason cluster
  replication disable: job! reason cluster
  replication enable: job! reason cluster
  replication list: vmid cluster
  replication remove: job! reason cluster
  replication run: job! reason cluster
  run cancel: id!
  run show: id!
  snapshot create: vmid! snapshot! description reason cluster
  snapshot delete: vmid! snapshot! reason cluster
  snapshot keep: vmid reason cluster
  snapshot list: vmid! cluster
  snapshot rollback: vmid! snapshot! start=yes|no reason cluster
  ssh adopt: vmid! user person reason cluster
  ssh extend: person! vmid! expires! reason cluster
  ssh grant: person! vmid! expires sudo=yes|no stopped=refuse|wait jump=yes|no reason cluster
  ssh keep: person! reason cluster
  ssh keys: person
  ssh revoke: person! vmid account=keep|remove reason cluster
  ssh sync: person! vmid only=removals reason cluster
  ssh who: vmid! cluster
  vm list: node tag cluster
  vm reboot: vmid! timeout reason cluster
  vm show: vmid! cluster
  vm shutdown: vmid! timeout reason cluster
  vm start: vmid! reason cluster
  vm stop: vmid! reason cluster
  whoami: ""
typed:
  alert silence vmid:117 kind:backup-not-covered reason:"scratch": alert silence vmid:117 kind:backup-not-covered reason:scratch
  backup list 103: backup list vmid:103
  backup run 103: backup run vmid:103
  cluster status off: cluster status cluster:off
  ct create robotoff ovh1 memory:4G disk:20 replicate:ovh3: ct create memory:4G disk:20 replicate:ovh3 hostname:robotoff node:ovh1
  ct destroy 103: ct destroy vmid:103
  ct destroy 103 reason:"moved to 104": ct destroy reason:"moved to 104" vmid:103
  ct reboot 103: ct reboot vmid:103
  ct reboot 103 timeout:2m: ct reboot timeout:2m vmid:103
  ct show 103: ct show vmid:103
  ct shutdown 103: ct shutdown vmid:103
  ct shutdown 103 timeout:2m: ct shutdown timeout:2m vmid:103
  ct start 103: ct start vmid:103
  ct stop 103: ct stop vmid:103
  ct unlock 112: ct unlock vmid:112
  file versions 103 /srv/app before:7d: file versions before:7d vmid:103 path:/srv/app
  help ct: help command:ct
  help ct create: help command:"ct create"
  node show ovh1: node show node:ovh1
  quorum off: quorum cluster:off
  replication add 103 ovh3: replication add vmid:103 target:ovh3
  replication disable 103-0: replication disable job:103-0
  replication enable 103-0: replication enable job:103-0
  replication list 103: replication list vmid:103
  replication remove 103-0: replication remove job:103-0
  replication run 103-0: replication run job:103-0
  snapshot create 103 before-upgrade: snapshot create vmid:103 snapshot:before-upgrade
  snapshot delete 103 before-upgrade: snapshot delete vmid:103 snapshot:before-upgrade
  snapshot keep 103: snapshot keep vmid:103
  snapshot list 103: snapshot list vmid:103
  snapshot rollback 103 before-upgrade: snapshot rollback vmid:103 snapshot:before-upgrade
  vm reboot 200: vm reboot vmid:200
  vm reboot 200 timeout:2m: vm reboot timeout:2m vmid:200
  vm show 200: vm show vmid:200
  vm shutdown 200: vm shutdown vmid:200
  vm shutdown 200 timeout:2m: vm shutdown timeout:2m vmid:200
  vm start 200: vm start vmid:200
  vm stop 200: vm stop vmid:200
  pct list: ct list
  sudo pct list: ct list
  /usr/sbin/pct list: ct list
  PCT list: ct list
  pct status 103: ct show vmid:103
  pct config 103: ct show vmid:103
  pct start 103: ct start vmid:103
  pct shutdown 103: ct shutdown vmid:103
  pct stop 103: ct stop vmid:103
  pct reboot 103: ct reboot vmid:103
  pct destroy 103: ct destroy vmid:103
  qm list: vm list
  qm stop 200: vm stop vmid:200
  qm config 200: vm show vmid:200
  ct 103: ct show vmid:103
  vm 200: vm show vmid:200
  ct 103 start: ct start vmid:103
  ct ls: ct list
  ct: ct list
  ct config 103: ct show vmid:103
  nodes: node list
  node ovh1: node show node:ovh1
  pvecm status: quorum
  pvecm nodes: node list
  pvesr list: replication list
  pvesr status: replication list
  pvesr disable 103-0: replication disable job:103-0
  pvesr enable 103-0: replication enable job:103-0
  pvesr delete 103-0: replication remove job:103-0
  pvesr create-local-job 103-0 ovh3: replication add vmid:103 target:ovh3
  pvesr create-local-job 103-0 ovh3 --schedule */15: replication add vmid:103 target:ovh3 schedule:*/15
  pct snapshot 103 before-upgrade: snapshot create vmid:103 snapshot:before-upgrade
  pct listsnapshot 103: snapshot list vmid:103
  pct delsnapshot 103 before-upgrade: snapshot delete vmid:103 snapshot:before-upgrade
  pct rollback 103 before-upgrade: snapshot rollback vmid:103 snapshot:before-upgrade start:no
  pct rollback 103 before-upgrade --start 1: snapshot rollback vmid:103 snapshot:before-upgrade start:yes
  qm snapshot 200 v2: snapshot create vmid:200 snapshot:v2
  qm rollback 200 v2: snapshot rollback vmid:200 snapshot:v2 start:no
  ct snapshot 103 v2: snapshot create vmid:103 snapshot:v2
  vzdump 103: backup run vmid:103
  pveversion: cluster status
  pveversion -v: cluster status
  # Before 0.7.0, the lines with ha-manager led to cluster status. The changelog announces that.
  ha-manager status: ha list
  cancel r-7f3: run cancel id:r-7f3
  lxc: ct list
  cts: ct list
  vms: vm list
  vm: vm list
  node: node list
  status: cluster status
  cluster: cluster status
  votes: quorum
  uptime: node list
  pvecm: quorum
  pvesr: replication list
  ha-manager: ha list
  ha-manager config: ha list
  ha-manager status --verbose: ha list
  corosync-quorumtool: quorum
  corosync-quorumtool -l: quorum
  pveversion --verbose: cluster status
  withdraw r-7f3: run cancel id:r-7f3
  lxc 103: ct show vmid:103
  ct 103 stop: ct stop vmid:103
  vm 200 shutdown: vm shutdown vmid:200
  vm config 200: vm show vmid:200
  pct show 103: ct show vmid:103
  qm show 200: vm show vmid:200
  qm status 200: vm show vmid:200
  qm start 200: vm start vmid:200
  qm reboot 200: vm reboot vmid:200
  qm shutdown 200: vm shutdown vmid:200
  qm listsnapshot 200: snapshot list vmid:200
  qm delsnapshot 200 v2: snapshot delete vmid:200 snapshot:v2
  qm rollback 200 v2 --start 1: snapshot rollback vmid:200 snapshot:v2 start:yes
