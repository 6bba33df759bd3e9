import { request } from 'node:https';
import { toMs } from '../../../src/core/basics/time-units.ts';
import { guestConfigPath } from '../api/call.ts';
import { configFileText } from '../api/file-restore.ts';
import { nodesVisibleFrom } from '../cluster/quorum.ts';
import { keepConfig } from '../node-program/set-aside.ts';
import type { Simulator } from '../simulator.ts';
import { sentVolumesOf } from '../systems/sent-snapshots.ts';

/** What root's programs on a simulated node print, and their exit code. Most ask the API of their node, as the real ones do. */

export interface ProgramOutput {
  readonly out?: string;
  readonly err?: string;
  readonly code?: number;
}

interface ProgramContext {
  readonly simulator: Simulator;
  readonly node: string;
}

type Program = (args: readonly string[], context: ProgramContext) => Promise<ProgramOutput> | ProgramOutput;

const failed = (err: string, code = 255): ProgramOutput => ({ err, code });

/** Calls the API of that node as root. */
function callApi(
  { simulator, node }: ProgramContext,
  method: string,
  path: string,
  params: Readonly<Record<string, string>> = {},
): Promise<{ readonly data: unknown; readonly error?: string }> {
  const token = Object.values(simulator.tokens).find((token) => token.startsWith('root@pam!'));
  const form = new URLSearchParams(params).toString();
  const inQuery = method === 'GET' || method === 'DELETE';
  let url = `${simulator.url(node)}/api2/json${path}`;
  if (inQuery && form) url += `?${form}`;
  const headers: Record<string, string | number> = { authorization: `RootShell PVEAPIToken=${token}` };
  if (!inQuery) {
    headers['content-type'] = 'application/x-www-form-urlencoded';
    headers['content-length'] = form.length;
  }
  return new Promise((resolve, reject) => {
    const call = request(url, { method, headers, ca: simulator.authority }, async (response) => {
      let body = '';
      for await (const chunk of response) body += String(chunk);
      let answer: { data?: unknown; message?: string } = {};
      if (body !== '') answer = JSON.parse(body);
      if (response.statusCode === 200) resolve({ data: answer.data });
      else resolve({ data: undefined, error: (answer.message ?? response.statusMessage ?? '').trim() });
    });
    call.on('error', reject);
    call.end(inQuery ? undefined : form);
  });
}

/** If the call starts a task, this waits for its end. */
async function callApiAndWait(
  context: ProgramContext,
  method: string,
  path: string,
  params?: Readonly<Record<string, string>>,
): Promise<ProgramOutput> {
  const { data, error } = await callApi(context, method, path, params);
  if (error !== undefined) return failed(error);
  if (typeof data !== 'string' || !data.startsWith('UPID:')) return {};
  // A call may be about another node, which then has the task.
  const [, node = context.node] = data.split(':');
  for (;;) {
    const task = context.simulator.tasks.of(node).find(({ upid }) => upid === data);
    if (task?.status === 'stopped') {
      if (task.exitstatus === 'OK') return {};
      return failed(task.exitstatus ?? '');
    }
    await new Promise<void>((resolve) => context.simulator.world.clock.after(20, resolve));
  }
}

/** Separates options such as `--disable 1` from the other words. Every option takes a value. */
function parseArguments(args: readonly string[]): {
  readonly words: readonly string[];
  readonly options: Record<string, string>;
} {
  const words: string[] = [];
  const options: Record<string, string> = {};
  const remaining = args.values();
  for (const word of remaining) {
    if (word.startsWith('--')) options[word.slice(2)] = remaining.next().value ?? '';
    else words.push(word);
  }
  return { words, options };
}

const guestTool =
  (name: 'pct' | 'qm', type: 'lxc' | 'qemu'): Program =>
  (args, context) => {
    const { words, options } = parseArguments(args);
    const [verb, id = '', archive = ''] = words;
    const guestPath = `/nodes/${context.node}/${type}/${id}`;
    if (verb === 'start' || verb === 'stop' || verb === 'shutdown')
      return callApiAndWait(context, 'POST', `${guestPath}/status/${verb}`);
    if (verb === 'migrate') return callApiAndWait(context, 'POST', `${guestPath}/migrate`, { target: words[2] ?? '' });
    if (verb === 'set') return callApiAndWait(context, 'PUT', `${guestPath}/config`, options);
    if (verb === 'snapshot')
      return callApiAndWait(context, 'POST', `${guestPath}/snapshot`, { snapname: words[2] ?? '', ...options });
    if (verb === 'restore' && type === 'lxc')
      return callApiAndWait(context, 'POST', `/nodes/${context.node}/lxc`, {
        vmid: id,
        ostemplate: archive,
        restore: '1',
        ...options,
      });
    if (verb !== 'unlock') return failed(`ERROR: unknown command '${name} ${verb}'`);
    const guest = context.simulator.world.guest(Number(id));
    if (guest?.node !== context.node)
      return failed(`Configuration file 'nodes/${context.node}/${type}/${id}.conf' does not exist`);
    delete guest.lock;
    return {};
  };

const CONFIG_PATH = /^\/etc\/pve\/nodes\/([^/]+)\/(lxc|qemu-server)\/(?:(\d+)\.conf)?$/;

/** Moves a configuration within /etc/pve, which is the same on every node. A star stands for any node. */
const mv: Program = ([from = '', to = ''], context) => {
  if (from.startsWith(`${to}.kept-`)) return putConfigBack(from, context);
  const { world } = context.simulator;
  const { node } = context;
  const [, source = '', folder, vmid] = CONFIG_PATH.exec(from) ?? [];
  const [, target = ''] = CONFIG_PATH.exec(to) ?? [];
  const guest = world.guest(Number(vmid));
  const exists = guest && (source === '*' || guest.node === source) && (guest.kind === 'lxc') === (folder === 'lxc');
  if (!exists) return failed(`mv: cannot stat '${from}': No such file or directory`, 1);
  const [, keptAs] = /^(.*)\.kept-\d+$/.exec(to) ?? [];
  const [, keeper = ''] = CONFIG_PATH.exec(keptAs ?? '') ?? [];
  if (world.nodes.has(keeper) && world.quorate(node)) {
    world.reassign(guest, keeper);
    keepConfig(world, guest);
    return {};
  }
  if (keptAs === undefined && !world.nodes.has(target))
    return failed(`mv: cannot move '${from}' to '${to}': No such file or directory`, 1);
  if (!world.quorate(node)) return failed(`mv: cannot move '${from}' to '${to}': Permission denied`, 1);
  if (guest.node === target) return failed(`mv: '${from}' and '${to}${vmid}.conf' are the same file`, 1);
  world.reassign(guest, target);
  return {};
};

/** Bash passes the pattern on unexpanded, since this machine has no such files. Kept configs are among them. */
function configFilesMatching(pattern: string, { simulator: { world }, node }: ProgramContext) {
  const full = pattern.replace(/^\/etc\/pve\/(?=lxc|qemu-server)/, `/etc/pve/nodes/${node}/`);
  const wanted = new RegExp(`^${RegExp.escape(full).replaceAll('\\*', '[^/]*')}$`);
  const live = [...world.state.guests.values()].map((guest) => ({ guest, suffix: '' }));
  const kept = world.state.keptConfigs.map(({ guest, number }) => ({ guest, suffix: `.kept-${number}` }));
  return [...live, ...kept]
    .map(({ guest, suffix }) => ({
      guest,
      path: `/etc/pve/${guestConfigPath(guest.node, guest.kind, guest.vmid)}${suffix}`,
    }))
    .filter(({ path }) => wanted.test(path));
}

/** Gives a kept config its name back. */
function putConfigBack(path: string, context: ProgramContext): ProgramOutput {
  const { guests, keptConfigs } = context.simulator.world.state;
  const [file] = configFilesMatching(path, context);
  if (!file) return failed(`mv: cannot stat '${path}': No such file or directory`, 1);
  if (guests.has(file.guest.vmid)) return failed(`mv: cannot move '${path}': File exists`, 1);
  keptConfigs.splice(
    keptConfigs.findIndex(({ guest }) => guest === file.guest),
    1,
  );
  guests.set(file.guest.vmid, file.guest);
  return {};
}

/** Searches configs. It takes one group of the options -F, -q, -s, -w and -x. */
const grep: Program = (args, context) => {
  const [flags = '', text = '', pattern = ''] = args[0]?.startsWith('-') ? args : ['', ...args];
  const files = configFilesMatching(pattern, context);
  if (files.length === 0) return failed(flags.includes('s') ? '' : `grep: ${pattern}: No such file or directory`, 2);
  let source = flags.includes('F') ? RegExp.escape(text) : text;
  if (flags.includes('w')) source = `(?<!\\w)${source}(?!\\w)`;
  if (flags.includes('x')) source = `^${source}$`;
  const wanted = new RegExp(source);
  const lines = files.flatMap(({ guest }) => configFileText(guest).split('\n')).filter((line) => wanted.test(line));
  if (lines.length === 0) return { code: 1 };
  return flags.includes('q') ? {} : { out: lines.join('\n') };
};

const ls: Program = ([pattern = ''], context) => {
  const files = configFilesMatching(pattern, context).map(({ path }) => path);
  if (files.length === 0) return failed(`ls: cannot access '${pattern}': No such file or directory`, 2);
  return { out: files.sort().join('\n') };
};

/** `lxc-stop -n 103 --kill`: the one way to end a container whose configuration is on another node. */
const lxcStop: Program = (args, { simulator: { world }, node }) => {
  const vmid = Number(args[args.indexOf('-n') + 1]);
  if (args.includes('--kill') && world.node(node).strays.delete(vmid)) return {};
  return failed(`lxc-stop: ${vmid}: tools/lxc_stop.c: main: 240 ${vmid} is not running`, 2);
};

const pvecm: Program = ([verb, votes], { simulator: { world }, node }) => {
  if (verb === 'expected') {
    world.expect(Number(votes));
    return {};
  }
  const { expected, present, needed, quorate } = world.votes(node);
  const lines: string[] = [];
  if (verb !== 'nodes') {
    const answer = quorate ? 'Yes' : 'No';
    lines.push(`Quorate:          ${answer}`, '');
    lines.push(`Expected votes:   ${expected}`, `Total votes:      ${present}`, `Quorum:           ${needed}`, '');
  }
  lines.push('Membership information', '----------------------', '    Nodeid      Votes Name');
  for (const member of nodesVisibleFrom(world.nodes.values(), node)) {
    let name = verb === 'nodes' ? member.name : member.ip;
    if (member.name === node) name += ' (local)';
    lines.push(`${String(member.nodeid).padStart(10)} ${String(member.votes).padStart(10)} ${name}`);
  }
  return { out: lines.join('\n') };
};

const pvesh: Program = async (args, context) => {
  const { words, options } = parseArguments(args);
  const [verb = '', path = ''] = words;
  if (verb === 'set') return callApiAndWait(context, 'PUT', path, options);
  if (verb !== 'get') return callApiAndWait(context, 'POST', path, options);
  const { 'output-format': _, ...params } = options;
  const { data, error } = await callApi(context, 'GET', path, params);
  if (error !== undefined) return failed(error);
  if (typeof data === 'string') return { out: data };
  return { out: JSON.stringify(data) };
};

/** Like the real one, it does not ask whether a guest uses the volume. */
function freeVolume(volid: string, { simulator: { world }, node }: ProgramContext): ProgramOutput {
  const isThere = world.volumesOn(node, volid.replace(/:.*/, '')).some((volume) => volume.volid === volid);
  if (!isThere) return failed(`no such volume '${volid}'`);
  world.dropVolume(volid, node);
  return { out: `Removed volume '${volid}'` };
}

const pvesm: Program = async (args, context) => {
  const { words, options } = parseArguments(args);
  if (words[0] === 'free') return freeVolume(words[1] ?? '', context);
  if (words[0] === 'extractconfig') {
    const path = `/nodes/${context.node}/vzdump/extractconfig`;
    const { data, error } = await callApi(context, 'GET', path, { volume: words[1] ?? '' });
    return error === undefined ? { out: String(data) } : failed(error);
  }
  const { data, error } = await callApi(context, 'GET', `/nodes/${context.node}/storage/${words[1]}/content`, options);
  if (error !== undefined) return failed(error);
  const rows = (data as { volid: string; format: string; content: string; size: number; vmid?: number }[])
    .toSorted((a, b) => (a.volid < b.volid ? -1 : 1))
    .map(({ volid, format, content, size, vmid = '' }) => `${volid} ${format}  ${content}  ${size} ${vmid}`);
  return { out: ['Volid Format  Type  Size VMID', ...rows].join('\n') };
};

const qmrestore: Program = (args, context) => {
  const { words, options } = parseArguments(args);
  const [archive = '', vmid = ''] = words;
  return callApiAndWait(context, 'POST', `/nodes/${context.node}/qemu`, { vmid, archive, ...options });
};

const haManager: Program = (args, context) => {
  const { words, options } = parseArguments(args);
  return callApiAndWait(context, 'PUT', `/cluster/ha/resources/${words[1]}`, options);
};

/** Holds or releases a snapshot of a copy that a job has sent. */
function holdSnapshot(
  [verb, _tag, snapshot = '']: readonly string[],
  { simulator, node }: ProgramContext,
): ProgramOutput {
  const sent = sentVolumesOf(simulator.world).find(
    (one) => one.node === node && snapshot.startsWith(`${one.dataset}@`),
  );
  if (!sent) return failed(`cannot ${verb} '${snapshot}': dataset does not exist`, 1);
  sent.isHeld = verb === 'hold';
  return {};
}

/** Apart from holds and clones it lists the snapshots on the node, whatever the arguments are. */
const zfs: Program = (args, context) => {
  if (args[0] === 'hold' || args[0] === 'release') return holdSnapshot(args, context);
  if (args[0] === 'clone') return failed('zfs clone: not simulated, so nothing was run', 127);
  const { disks, world } = context.simulator;
  const { node } = context;
  const localDisks = [...world.state.guests.keys()].flatMap((vmid) => disks.on(node, vmid));
  const lines = localDisks.flatMap((disk) =>
    disk.snapshots.map(({ name, at }) => `${new Date(toMs(at)).toUTCString()}  rpool/data/${disk.name}@${name}`),
  );
  return { out: lines.join('\n') };
};

/** The only processes are the waiting receivers, each with its vmid as its number. */
const pgrep: Program = ([option, pattern = ''], { simulator, node }) => {
  const found = simulator.world.receives.waiting.filter((one) => {
    const line = `/usr/bin/perl /usr/sbin/pvesm import ${one.volid} zfs - -snapshot __replicate_${one.vmid}-0_1__`;
    return one.node === node && option === '-f' && new RegExp(pattern).test(line);
  });
  return found.length > 0 ? { out: found.map(({ vmid }) => vmid).join('\n') } : { code: 1 };
};

const kill: Program = ([signal, ...pids], { simulator, node }) => {
  if (signal !== '-9') return failed('only kill -9 is simulated');
  for (const pid of pids) simulator.world.receives.end(node, Number(pid));
  return {};
};

export const simulatedPrograms: Readonly<Record<string, Program>> = {
  grep,
  ls,
  mv,
  pgrep,
  kill,
  'lxc-stop': lxcStop,
  pct: guestTool('pct', 'lxc'),
  qm: guestTool('qm', 'qemu'),
  pvecm,
  pvesh,
  pvesm,
  qmrestore,
  'ha-manager': haManager,
  zfs,
};
