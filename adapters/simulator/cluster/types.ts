/** These types describe a cluster to simulate. They are plain data, so that a test can write its own. */

/** The releases whose answers were recorded. */
export type SimulatedApiVersion = '8.4' | '9.2';
export type SimulatedPveVersion = SimulatedApiVersion | '9.3';

/** The simulator's only source of time. Real by default; tests may pass their own. */
export interface SimulatorClock {
  /** Milliseconds since the epoch. */
  now(): number;
  /** Runs `run` after `ms`; the returned function cancels it. */
  after(ms: number, run: () => void): () => void;
}

export interface NodeSpec {
  name: string;
  /** Its release in a half-upgraded cluster of Proxmox VE 9. Default: that of the cluster. */
  pve?: '9.2' | '9.3';
  /** Corosync node id, need not be contiguous. Default: position in the list, from 1. */
  nodeid?: number;
  /** Cluster address shown in answers (not the address of the listener). Default 10.0.0.<nodeid>. */
  ip?: string;
  votes?: number;
  cores?: number;
  /** Default x86-64. */
  architecture?: 'aarch64';
  /** Bytes. */
  memory?: number;
  bridges?: BridgeSpec[];
}

export interface BridgeSpec {
  iface: string;
  /** The node's own address on it. */
  cidr?: string;
  gateway?: string;
  cidr6?: string;
  gateway6?: string;
  vlanAware?: boolean;
  /** The VLANs that its ports carry if it is VLAN aware. Default `2-4094`. */
  vlans?: string;
  /** Default `eth0`. It is empty for a bridge that exists only inside its node. */
  ports?: string;
  /** It was created, but the node's network configuration has not been applied since. */
  isUnapplied?: boolean;
}

/** What the network behind a bridge or vnet gives to guests that ask. Where none is described, nothing answers. */
export interface NetworkSpec {
  bridge: string;
  /** The tag on the guest's card; untagged when missing. */
  vlan?: number;
  /** `192.168.1.100-192.168.1.199/24` */
  dhcp?: string;
  dhcp6?: string;
  /** The prefix that a router announces: `fd00:1::/64`. */
  slaac?: string;
  /** Seconds from the start of a guest until it has its address. Default 0. */
  answersAfter?: number;
}

/** A network of SDN. Guests name it as they name a bridge. */
export interface VnetSpec {
  id: string;
  zone: string;
  /** Nodes of its zone; all when missing. */
  nodes?: string[];
  /** The VLAN or VXLAN that the vnet itself is. */
  tag?: number;
  /** Only then may a guest's card have a tag of its own. */
  vlanAware?: boolean;
  subnets?: { cidr: string; gateway?: string }[];
}

/** A name for a PCI or USB device, or for a folder, that several nodes have. */
export interface MappingSpec {
  id: string;
  nodes: string[];
  /** A VM can move with it while it runs. */
  live?: boolean;
}

export interface StorageSpec {
  id: string;
  /** Proxmox's type. Only `zfspool` replicates; containers on `dir`, `nfs` and `lvm` have no snapshots. */
  type: 'dir' | 'zfspool' | 'btrfs' | 'lvm' | 'lvmthin' | 'nfs' | 'rbd' | 'pbs';
  content: string[];
  shared?: boolean;
  /** Nodes that have it; all when missing. */
  nodes?: string[];
  /** Bytes. */
  total?: number;
  /** Bytes in use before any volume of the world. */
  used?: number;
  path?: string;
  /** The ZFS data set that holds its volumes, if that is not named like the storage. */
  pool?: string;
  /** LVM lists this `lvmthin` storage as the thin pool `pve/data`, which can fail. */
  hasThinPool?: true;
  /** Its server is this guest, so it answers only while that runs. */
  servedBy?: number;
  /** Further settings: `server`, `export`, `snapshot-as-volume-chain` … */
  place?: Readonly<Record<string, string>>;
}

export interface TemplateSpec {
  /** `local:vztmpl/debian-13-standard_13.1-2_amd64.tar.zst`; also an ISO or a snippet. */
  volid: string;
  size?: number;
  /** Nodes that have it; all when missing. */
  nodes?: string[];
}

export interface GuestSpec {
  vmid: number;
  kind?: 'lxc' | 'qemu';
  /** The format of a VM's disk. It is raw by default. */
  format?: 'qcow2';
  node: string;
  name: string;
  running?: boolean;
  /** Configuration keys as Proxmox names them; they win over what is derived from the rest. */
  config?: Record<string, string | number>;
  /** Settings that wait for the guest's next start. A null removes the setting then. */
  pending?: Record<string, string | number | null>;
  storage?: string;
  /** GiB of the first disk. */
  disk?: number;
  /** Further disks or mount points, by default on the storage of the first. `options` reads like `backup=0`. */
  moreDisks?: readonly { key: string; disk: number; storage?: string; options?: string }[];
  /** A VM gets these drives too, on the same storage. */
  drives?: readonly ('efi' | 'cloud-init')[];
  tags?: string;
  protection?: boolean;
  onboot?: boolean;
  /** Somebody shut it down this many days ago. */
  shutDownDaysAgo?: number;
  lock?: string;
  pool?: string;
  template?: boolean;
  /** Every start of it fails inside the task. */
  startFails?: boolean;
}

export interface ReplicationSpec {
  id: string;
  target: string;
  schedule?: string;
  comment?: string;
  rate?: number;
  disable?: boolean;
}

export interface HaSpec {
  /** `ct:103` or `vm:200` */
  sid: string;
  state?: 'started' | 'stopped' | 'enabled' | 'disabled' | 'ignored';
  maxRestart?: number;
  maxRelocate?: number;
  comment?: string;
  group?: string;
  failback?: boolean;
}

/** Proxmox 9.2 serves this as a rule, and 8.4 as a group of the same nodes. */
export interface HaRuleSpec {
  name: string;
  /** `ovh2:2,ovh3:1` */
  nodes: string;
  /** `ct:103,ct:110` */
  resources: string;
  strict?: boolean;
  /** With `negative`, the nodes are those to avoid. Only 9.2 has this. */
  affinity?: 'positive' | 'negative';
}

export interface UserSpec {
  userid: string;
  enable?: boolean;
  /** Epoch seconds, 0 never. */
  expire?: number;
  comment?: string;
}

export interface TokenSpec {
  /** `bascule@pve!operate` */
  id: string;
  secret?: string;
  privsep?: boolean;
  expire?: number;
  comment?: string;
}

export interface AclSpec {
  path: string;
  role: string;
  /** A user (`bascule@pve`) or token (`bascule@pve!operate`). */
  ugid: string;
  propagate?: boolean;
}

export interface RoleSpec {
  id: string;
  privs: string[];
}

export interface QdeviceSpec {
  /** Its server runs in this guest, and is reached only while that runs on the same side of the network. */
  vmid?: number;
  /** `10.0.9.9:5403` */
  host: string;
  /** Default 1. */
  votes?: number;
}

export interface BackupJobSpec {
  id: string;
  storage: string;
  schedule: string;
  /** `100,103`, or `all`. */
  vmid: string;
  enabled?: boolean;
  comment?: string;
}

export interface WorldSpec {
  /** The cluster's name; undefined for a stand-alone host. */
  cluster?: string;
  nodes: NodeSpec[];
  /** The first three nodes run Ceph. */
  ceph?: boolean;
  storages: StorageSpec[];
  templates?: TemplateSpec[];
  vnets?: VnetSpec[];
  networks?: NetworkSpec[];
  mappings?: MappingSpec[];
  guests?: GuestSpec[];
  pools?: { id: string; comment?: string }[];
  replication?: ReplicationSpec[];
  ha?: HaSpec[];
  haRules?: HaRuleSpec[];
  qdevice?: QdeviceSpec;
  /** Corosync's `two_node`: one vote is enough, so both sides of a cut keep their quorum. `wait_for_all` is not imitated. */
  hasTwoNodeRule?: boolean;
  backupJobs?: BackupJobSpec[];
  users?: UserSpec[];
  roles?: RoleSpec[];
  tokens?: TokenSpec[];
  acl?: AclSpec[];
  /** First free vmid that nextid looks at. Default 100. */
  nextIdFrom?: number;
  /** Time zone of the nodes, `Europe/Paris`. Default UTC. */
  zone?: string;
}

/** Who calls: `root@pam!rt` acts as `root@pam`. */
export interface ApiCaller {
  /** The user with the token's name, as UPIDs have it. */
  full: string;
  user: string;
  tokenid?: string;
}

/** One task as its node lists it. */
export interface SimulatedTask {
  upid: string;
  node: string;
  pid: number;
  pstart: number;
  /** Epoch seconds. */
  starttime: number;
  endtime?: number;
  type: string;
  id: string;
  user: string;
  tokenid?: string;
  log: string[];
  status: 'running' | 'stopped';
  exitstatus?: string;
}
