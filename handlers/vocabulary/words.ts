import type { Vocabulary } from '../../src/core/commands/vocabulary.ts';

const ASKING_WORDS =
  'show list ls view display see print tell check look find search inspect describe what whats which who ' +
  'whos whose when where wheres why how hows whether status state info information detail overview summary report';
const STATE_WORDS =
  'time long ready ok okay fine good well healthy health alive up working work current last latest recent recently ' +
  'lately newest many much old age exist available active enabled configured doing going happen right left went go goes';

/** Two words that belong together are written as one: `spinup` also matches `spin up` and `spin-up`. */
// biome-ignore format: a table reads best with one row on each line
export const SYNONYMS: Vocabulary['synonyms'] = {
  SHOW: ASKING_WORDS,
  STATE: STATE_WORDS,
  CT: 'ct container lxc pct',
  VM: 'vm qm qemu kvm virtualmachine',
  GUEST: 'pod CT VM guest machine instance box server',
  NODE: 'node host hypervisor server pvenode',
  NEW: 'create new make add setup',
  PROVISION: 'NEW spinup spin provision deploy build launch spawn need want fresh mk',
  DELETE: 'delete remove rm del destroy drop erase purge wipe discard rid trash nuke',
  RUN: 'run retry rerun relaunch start trigger execute exec launch kickoff kick perform force',
  PAUSE: 'pause disable suspend stop halt hold freeze deactivate off',
  RESUME: 'resume enable unpause reenable continue reactivate activate',
  END: 'end exit leave finish done over lift clear cancel stop disable off out',
  CHANGE: 'set change edit modify update adjust configure switch make put',
  GROW: 'resize augment boost grow increase expand extend enlarge bump raise more bigger larger extra scale upgrade shrink reduce decrease lower less smaller double halve',
  MOVE: 'migrate move relocate transfer mv shift migration livemigrate vmotion displace',
  REBOOT: 'reboot relaunch restart bounce powercycle cycle',
  SHUTDOWN: 'shutdown shut poweroff powerdown halt',
  RESTORE: 'restore recuperate recover retrieve undelete back revert rollback bring pull fetch',
  LOST: 'deleted lost removed erased wiped overwrote overwritten clobbered corrupted broke messed gone missing vanished disappeared',
  GRANT: 'grant give add allow let permit authorize authorise need want request enable setup create open put',
  REVOKE: 'revoke suppress DELETE deny block kick cut disable withdraw away lockout ungrant end',
  SSH: 'ssh access login logon loginto shell sshkey',
  PERSON: 'person people user member colleague teammate team account',
  SNAPSHOT: 'snapshot snap checkpoint restorepoint',
  BACKUP: 'backup vzdump dump pbs bkp',
  REPLICA: 'replication replicate replica repl pvesr mirror sync synchronise synchronize dr',
  HA: 'ha hamanager highavailability highlyavailable',
  ALERT: 'alert alarm incident warning notification problem issue monitoring',
  MUTE: 'silence mute quiet suppress ignore hush shutup',
  FAILED: 'failed fail failure error broken broke wrong',
  REQUEST: 'request approval plan',
  DISK: 'disk volume drive mountpoint mount',
  STORAGE: 'storage space df du pvesm datastore capacity room zfs zpool pool',
  MEMORY: 'memory ram mem',
  CORES: 'core cpu vcpu processor',
  LOAD: 'load usage use utilization utilisation stat statistic metric performance busy busiest resource uptime slow top MEMORY CORES',
  MEASURE: 'MEMORY CORES load resource io bandwidth traffic',
  UPDATE: 'update upgrade patch apt aptget distupgrade package',
  SITE: 'proxy site website domain vhost url subdomain reverseproxy',
  LOG: 'log journal journalctl syslog tail',
  RULE: 'rule houserule compliance compliant convention policy',
  FILE: 'file folder directory dir',
};

export const FILLERS = `a an the this that these those it its my our your me us i we you he she they him her his them their
  myself please pls plz kindly thanks thank thx hey hi hello just now asap quickly quick immediately again still already
  currently really also too then so and or but if of for to from on onto in into inside at by with as about via per over
  is are am was were be been being do does did has have had can could would will should shall may must there here any
  some all every each everything anything something anyone anybody someone one get got need needs want wants like lets
  let try go ahead right away real up using cluster proxmox pve bascule bot yet other another id
  almost nearly same anymore ever often lot made help oops sorry urgent urgently actually maybe whole entire anywhere towards says kubectl both`;

export const USUAL_NAMES = 'notes test web docs data nginx docker cloud temp gateway dashboard';

export const DISTRIBUTIONS =
  'debian ubuntu alpine fedora centos rocky rockylinux alma almalinux arch archlinux opensuse devuan gentoo';

export const OPTION_WORDS: Vocabulary['options'] = {
  vmid: { labels: 'guest ctid id', synonyms: 'GUEST hostname' },
  job: { synonyms: 'GUEST vmid id' },
  id: { synonyms: 'ALERT REQUEST run' },
  node: { labels: 'on host', synonyms: 'NODE target to' },
  target: { labels: 'to towards onto dest destination', synonyms: 'NODE' },
  person: { labels: 'user', synonyms: 'PERSON who' },
  hostname: { labels: 'name as' },
  'rename hostname': { labels: 'name to as' },
  'clone hostname': { labels: 'name to as' },
  snapshot: { labels: 'name snap snapname as to', synonyms: 'SNAPSHOT from' },
  template: { labels: 'os distro image ostemplate' },
  image: { labels: 'os distro template' },
  storage: { synonyms: 'STORAGE target to' },
  'backup run storage': { labels: 'to on' },
  'disk move storage': { labels: 'to pool' },
  cores: { labels: 'CORES cpus vcpus' },
  memory: { kind: 'size', labels: 'MEMORY' },
  swap: { kind: 'size' },
  disk: { kind: 'size', labels: 'size space storage drive ssd hdd' },
  'disk add disk': { kind: 'size', labels: 'size' },
  volume: { kind: 'volume' },
  instead: { kind: 'volume' },
  path: { kind: 'path', labels: 'file', synonyms: 'FILE' },
  from: { labels: 'snapshot snap version date' },
  address: { kind: 'address', labels: 'ip', synonyms: 'addr ipv4 ip4' },
  gateway: { kind: 'address', labels: 'gw' },
  domain: { kind: 'domain', synonyms: 'SITE host' },
  for: { kind: 'duration', labels: 'duration ttl expires expire expiry time' },
  timeout: { kind: 'duration' },
  since: { kind: 'time' },
  until: { kind: 'time', labels: 'till til through' },
  before: { kind: 'time' },
  schedule: { kind: 'schedule', labels: 'every interval' },
  nameserver: { kind: 'address', labels: 'dns nameservers' },
  balloon: { kind: 'size', labels: 'ballooning' },
  vlan: { kind: 'number' },
  // `delete the backup of wiki` must never be read as destroying wiki.
  'destroy backup': { kind: 'explicit' },
  // Nor `stop the backup of wiki` as shutting it down.
  'shutdown backup': { kind: 'explicit' },
  // In a sentence, these words mostly mean cores, the start at boot, and rules.
  cpu: { kind: 'explicit' },
  startup: { kind: 'explicit' },
  firewall: { kind: 'explicit' },
  rate: { labels: 'bandwidth bwlimit' },
  keep: { kind: 'retention' },
  replicate: { labels: 'REPLICA' },
  at: { kind: 'explicit' },
  history: { kind: 'explicit' },
  'top at': { kind: 'moment', labels: 'around' },
  cdrom: { kind: 'medium' },
  older: { kind: 'duration', labels: 'than' },
  force: { kind: 'explicit' },
  down: { kind: 'explicit' },
  strict: { kind: 'explicit' },
  stopped: { kind: 'explicit' },
  account: { kind: 'explicit' },
  confirm: { kind: 'explicit' },
  replicas: { kind: 'explicit' },
  protection: { labels: 'protect' },
  sudo: { labels: 'root admin' },
  overwrite: { labels: 'replace inplace' },
  'file restore overwrite': { labels: 'f force replace inplace' },
  onboot: { labels: 'autostart boot startup automatically' },
  failed: { labels: 'FAILED' },
  tags: { labels: 'tag label' },
  tag: { labels: 'tags' },
  notes: { labels: 'note description comment' },
  github: { labels: 'gh' },
  unit: { kind: 'unit', labels: 'service' },
  lines: { labels: 'line n last tail' },
  'alert unsilence id': { kind: 'silence' },
  'audit show id': { kind: 'run' },
  'file undo id': { kind: 'run' },
  'run show id': { kind: 'run' },
  'script output id': { kind: 'run' },
  'task show id': { kind: 'task' },
  'task stop id': { kind: 'task' },
};
