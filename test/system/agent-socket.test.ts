import { once } from 'node:events';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { type NodeWorld, OPEN_CONFIG, openNode, run } from '../adapters/ssh/agent/world.ts';
import { measureToolStarts } from '../bench/tool-starts.ts';
import { useRealTime } from '../support/setup/time.ts';
import { addVm, startBoxedAgent } from './node/boxed-agent.ts';
import { reasonToSkip } from './node/real-node.ts';

/** The real program on the socket of a guest agent. test/adapters/ssh/agent/guests/agent.slow.test.ts has the way through qm. */

useRealTime();

const vmid = 102;
let node: NodeWorld;
let socket: string;

beforeEach(() => {
  node = openNode();
  node.allow({ ...OPEN_CONFIG, vms: [vmid] });
  socket = addVm(node, vmid);
});
afterEach(() => node.remove());

async function inProgram(code: string) {
  const script = `require '${node.folder}/bascule-node';
    %ENV = (PATH => '/usr/bin');
    ($KIND, $PROGRAM{qm}, $VM_PIDS) = ('VM', '${node.folder}/tools/qm', '${node.folder}/vmpids');
    print encode(do { ${code} });`;
  const { stdout, stderr } = await run(['-'], script);
  expect(stderr).toBe('');
  return JSON.parse(stdout);
}

describe.skipIf(reasonToSkip())('with the real agent', () => {
  test('words, 1 MiB of input and the output pass byte for byte without qm, and limits hold', async () => {
    const agent = await startBoxedAgent(node, vmid);
    onTestFinished(agent.stop);
    rmSync(`${node.folder}/tools/qm`);
    const seen = await inProgram(String.raw`
      my $bytes = join('', map { chr } 1 .. 255) . "\\c\\0101\n";
      my $said = inside(102, ['sh', '-c', 'printf "%s|" "$@"; cat; echo no >&2; exit 3', 'sh', $bytes, '', '-n'], { stdin => "\0$bytes" });
      +{ %{$said}{qw(code err)}, isWhole => flag($said->{out} eq "$bytes||-n|\0$bytes"),
        size => inside(102, ['wc', '-c'], { stdin => 'x' x 2**20 })->{out} + 0,
        empty => inside(102, ['cat'])->{out},
        cut => flag(inside(102, ['yes'], { limit => 100_000 })->{cut}),
        late => flag(inside(102, ['sleep', '60'], { wait => 1 })->{late}) }`);
    expect(seen).toEqual({ code: 3, err: 'no\n', isWhole: true, size: 2 ** 20, empty: '', cut: true, late: true });
    const ask = { filesystems: { vmids: [vmid] }, vmaddresses: { vmid } };
    const facts = JSON.stringify((await node.ask('system.facts', { ask })).answer);
    expect(facts).toContain('"addresses":[]');
    expect(facts).toContain('"state":"ok","vmid":102');
  });

  test('granting and revoking SSH access to a VM starts qm neither for the plan nor for the run', async () => {
    const none = { plan: { starts: [] }, run: { starts: [] } };
    const lines = ['ssh grant alice 200 sudo:yes', 'ssh revoke alice 200'];
    expect(await measureToolStarts(lines)).toMatchObject([none, none]);
  });
});

type Reply = (client: Socket) => void;
const says =
  (reply: unknown): Reply =>
  (client) =>
    client.write(`${JSON.stringify(reply)}\n`);
const refuses = (desc: string) => says({ error: { desc } });
const hangsUp: Reply = (client) => client.destroy();
const isSilent: Reply = () => undefined;
const STARTED = says({ return: { pid: 7 } });
const RUNNING = says({ return: { exited: false } });
const ENDED = says({ return: { exited: true, exitcode: 0, 'out-data': btoa('done') } });
const FROZEN = refuses('Command has been disabled: the agent is in frozen state');
const LEFT_OVER = '\xff{"return": 1234501}\n{"return": {"pid": 666}}\n';

/** An agent that gives these replies in turn, and then repeats the last. */
async function scriptedAgent(replies: readonly Reply[], ping = says({ return: {} }), info = {}) {
  const seen = { execs: 0, connections: 0 };
  let turn = 0;
  const server = createServer((client) => {
    seen.connections += 1;
    const lines = createInterface(client).on('error', () => undefined); // The program hangs up on a flood.
    lines.on('line', (line) => {
      const { execute, arguments: args } = JSON.parse(line);
      if (execute === 'guest-sync-delimited') return client.write(`${LEFT_OVER}\xff{"return": ${args.id}}\n`, 'latin1');
      if (execute === 'guest-ping') return ping(client);
      if (execute === 'guest-info') return says({ return: info })(client);
      if (execute === 'guest-exec') seen.execs += 1;
      return (replies[turn++] ?? replies.at(-1))?.(client);
    });
  });
  await once(server.listen(socket), 'listening');
  onTestFinished(() => void server.close());
  addQm();
  return seen;
}

function addQm(): void {
  const qm = `#!/bin/sh\n: > ${node.folder}/qm-started; echo VM 102 is not running >&2; exit 29\n`;
  writeFileSync(`${node.folder}/tools/qm`, qm, { mode: 0o755 });
}
const wasQmStarted = () => existsSync(`${node.folder}/qm-started`);

const runInVm = ({ word = "'true'", wait = 20, before = '' } = {}) =>
  inProgram(`${before}; through_agent(102, [${word}], { wait => ${wait}, limit => 1000 })`);
const lost = (why: string) => ({ lost: expect.stringContaining(why) });

test.each([
  ['is frozen before the start', [FROZEN], { out: expect.stringMatching(/^bascule unstarted .*frozen/) }],
  ['is frozen for a while', [STARTED, FROZEN, ENDED], { out: 'done' }],
  ['loses the result', [STARTED, hangsUp, refuses("Invalid parameter 'pid'")], lost('no longer knows')],
  ['never confirms the start', [isSilent], lost('no readable answer')],
  ['answers nonsense', [says([1])], lost('no readable answer')],
  ['floods the node', [STARTED, says('x'.repeat(200_000))], { cut: 1, out: '' }],
])('a command is sent once to an agent that %s', async (_, replies, result) => {
  const seen = await scriptedAgent(replies);
  expect(await runInVm({ before: '$AGENT_ANSWER_WAIT = 1' })).toMatchObject(result);
  expect(seen.execs).toBe(1);
  expect(wasQmStarted()).toBe(false);
});

test('without an answer, a change is in doubt and a read is unavailable', async () => {
  await scriptedAgent([hangsUp]);
  const ensure = { vmid, user: 'alice', marker: 'bascule:run-1', sudo: false };
  expect((await node.ask('ct.user.ensure', ensure)).answer.error.kind).toBe('in-doubt');
  expect((await node.ask('ct.users', { vmid })).answer.error.kind).toBe('unavailable');
});

const IMPATIENT = '$AGENT_PING_WAIT = 0.2';
const EVERY_WAY = `+{
  command => through_agent(102, ['true'], { wait => 20, limit => 1000 })->{out},
  read => ask_agent(102, 'info', 1000)->{err},
  question => scalar agent_result(102, 'get-fsinfo', { wait => 5, limit => 1000 }) }`;
const NOT_RUNNING = 'QEMU guest agent is not running';
const UNANSWERED = { command: `bascule unstarted ${NOT_RUNNING}`, read: NOT_RUNNING, question: null };

test('an agent that answers no ping, as during a freeze, gets no command, and qm is not started', async () => {
  const seen = await scriptedAgent([STARTED, ENDED], isSilent);
  expect(await inProgram(`${IMPATIENT}; ${EVERY_WAY}`)).toEqual(UNANSWERED);
  expect(seen.execs).toBe(0);
  expect(wasQmStarted()).toBe(false);
});

test('qm is not started while so many clients wait that the socket takes no more', async () => {
  addQm();
  const crowd = `require IO::Socket::UNIX;
    my $qemu = IO::Socket::UNIX->new(Local => '${socket}', Listen => 1) or die;
    my @waiting = map { IO::Socket::UNIX->new(Peer => '${socket}') or die } 1 .. 2`;
  expect(await inProgram(`${IMPATIENT}; ${crowd}; ${EVERY_WAY}`)).toEqual(UNANSWERED);
  expect(wasQmStarted()).toBe(false);
});

test('a command outlasts a freeze that keeps its agent busy, without qm', async () => {
  let pings = 0;
  const ping: Reply = (client) => ([2, 3].includes(++pings) ? undefined : says({ return: {} })(client));
  await scriptedAgent([STARTED, FROZEN, ENDED], ping);
  expect(await runInVm({ wait: 60, before: '$AGENT_PING_WAIT = 2' })).toMatchObject({ out: 'done' });
  expect(wasQmStarted()).toBe(false);
});

test('where nobody listens on the socket, qm names the cause', async () => {
  addQm();
  expect((await runInVm()).out).toBe('bascule unstarted VM 102 is not running');
});

const THAWED = says({ return: 'thawed' });
const STILL_FROZEN = says({ return: 'frozen' });

async function fileSystems() {
  const { answer } = await node.ask('system.facts', { ask: { filesystems: { vmids: [vmid] } } });
  return answer.result.answers.filesystems.facts.vms;
}

test.each([
  ['frozen', STILL_FROZEN],
  ['locked', THAWED],
  [undefined, hangsUp],
])('a locked VM is asked only whether it is frozen, and told as %s', async (why, reply) => {
  addVm(node, vmid, 'lock: snapshot\n');
  await scriptedAgent([reply, says({ return: [] })]);
  expect(await fileSystems()).toEqual([{ vmid, state: 'silent', why }]);
  expect(wasQmStarted()).toBe(false);
});

test.each([
  [STILL_FROZEN, 'qm guest cmd 102 fsfreeze-thaw'],
  [THAWED, 'allow that in the settings'],
])('an agent that blocks commands is told from one that is frozen (%#)', async (status, advice) => {
  await scriptedAgent([status], undefined, { supported_commands: [{ name: 'guest-exec', enabled: false }] });
  expect((await node.ask('ct.users', { vmid })).answer.error.next).toContain(advice);
});

test.each([
  ['is frozen', [FROZEN, STILL_FROZEN], { state: 'silent', why: 'frozen' }],
  ['has just been thawed', [FROZEN, THAWED, says({ return: [] })], { state: 'ok', result: [] }],
  ['forbids the question', [FROZEN, THAWED, FROZEN], { state: 'silent', why: 'forbidden' }],
  ['forbids its status too', [FROZEN], { state: 'silent', why: 'forbidden' }],
  ['does not tell its status', [FROZEN, hangsUp], { state: 'silent' }],
])('the question about file systems tells an agent that %s', async (_, replies, told) => {
  await scriptedAgent(replies);
  expect(await fileSystems()).toEqual([{ vmid, ...told }]);
  expect(wasQmStarted()).toBe(false);
});

test('a word that no check has let through never reaches the agent', async () => {
  const seen = await scriptedAgent([STARTED, ENDED]);
  expect((await runInVm({ word: '$^X' })).err).toContain('Insecure dependency');
  expect(seen.execs).toBe(0);
});

test('a long command leaves the socket to others, and is given up at its time limit', async () => {
  const seen = await scriptedAgent([STARTED, RUNNING]);
  expect(await runInVm({ wait: 2 })).toMatchObject(lost('may still run'));
  expect(seen.connections).toBeGreaterThan(1);
});
