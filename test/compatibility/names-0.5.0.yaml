# The options and settings that releases 0.4.0 and 0.5.0 added to those of names-0.3.0.yaml.
options:
  backup run: vmid! storage mode=snapshot|suspend|stop reason at cluster
  ct create: hostname! node vmid template storage disk cores memory start=yes|no replicate tags person sudo=yes|no expires docker=yes|no setup backup protection=yes|no address gateway bridge vlan address6 gateway6 mount reason cluster
  ct migrate: vmid! target reason at cluster
  ct reboot: vmid! timeout reason at cluster
  ct resize: vmid! cores memory disk volume swap reason at cluster
  ct shutdown: vmid! timeout reason at cluster
  ct start: vmid! reason at cluster
  file restore: vmid! path! from overwrite=yes|no reason cluster
  ha set: vmid! nodes strict=yes|no failback=yes|no state=started|stopped|disabled|ignored rebalance=yes|no reason cluster
  node drain: node! for until down=yes|no reason at cluster
  node reboot: node! down=yes|no reason at cluster
  node update: node! reboot=yes|no down=yes|no move=yes|no reason at cluster
  replication add: vmid! target! schedule rate reason at cluster
  replication keep: node! vmid reason cluster
  rules enforce: vmid! rule!=onboot|protection|swap|address|replication|backup|snapshots reason cluster
  rules except: vmid! rule!=onboot|protection|swap|address|replication|backup|snapshots reason! expires cluster
  set: vmid! tags notes onboot=yes|no pool address gateway address6 gateway6 reason at cluster
  snapshot create: vmid! snapshot! description reason at cluster
  ssh grant: person! vmid! github expires sudo=yes|no stopped=refuse|wait jump=yes|no reason at cluster
  ssh revoke: person! vmid account=keep|remove reason at cluster
  task stop: id! reason cluster
  vm migrate: vmid! target reason at cluster
  vm reboot: vmid! timeout reason at cluster
  vm resize: vmid! cores memory disk volume reason at cluster
  vm shutdown: vmid! timeout reason at cluster
  vm start: vmid! reason at cluster
  vm unlock: vmid! reason cluster
settings:
  discord.shortMenu: boolean = false
  clusters.*.admin: object
  clusters.*.admin.login: string
  clusters.*.admin.via: string
  clusters.*.alerts[].mentionAdmins: boolean = false
  clusters.*.watch.blindCritical: string
  clusters.*.house.rules.snapshots: boolean
  clusters.*.house.maxSnapshotAge: string = "30d"
  pbs.*.admin: object
  pbs.*.admin.login: string
  pbs.*.admin.via: string
