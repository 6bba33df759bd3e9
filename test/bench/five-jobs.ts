import { type SeenSshCall, type Simulator, startSimulator } from '../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { demoConfig } from '../../src/cli/demo.ts';
import type { Config } from '../../src/config/schema.ts';
import { systemClock } from '../../src/core/clock.ts';
import { APPROVAL_NEEDED, QUORUM_OK } from '../../src/core/text/common-words.ts';
import { openNode } from '../adapters/ssh/agent/world.ts';
import { addFileSources, FILE, FILE_SOURCES, PHOTOS } from '../support/fakes/file-sources.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { ALICE, OPS } from './bots.ts';
import { GOALS } from './goals.ts';
import { inProcessWith } from './in-process.ts';
import { median } from './stats.ts';
import { type Row, table } from './table.ts';

/**
 * How many calls of the node program the cards of the five jobs wait for, one after the other, where each takes as long
 * as the real Perl needs on this machine. By itself it also prints the calls: `node test/bench/five-jobs.ts`.
 */

const LINES = [
  'quorum',
  'replication add 102 ovh3',
  'ct create shop',
  'ct create shop mount:photos',
  'ct create shop ovh2 mount:photos person:alice',
  'ct create shop ovh2 person:alice,oscar',
  'ssh grant alice 103',
  'ssh grant alice 103 sudo:yes',
  'ssh grant alice 103,104',
  ...['latest', ...Object.values(FILE_SOURCES)].map((from) => `file restore 103 ${FILE} from:${from}`),
  `file restore 103 /etc/nginx from:${FILE_SOURCES.snapshot}`,
  `file restore 103 ${FILE} from:${FILE_SOURCES.snapshot} overwrite:yes`,
  `file restore 103 /etc/nginx from:${FILE_SOURCES.snapshot} overwrite:yes`,
];
const ANSWERED = new RegExp(`^(${APPROVAL_NEEDED}|Confirm|${QUORUM_OK})`);

/** The median time in which a new Perl process compiles the program and answers `hello`, without sshd and sudo. */
async function measureProgramStart(): Promise<number> {
  const node = openNode();
  try {
    const times: number[] = [];
    for (let round = 0; round < 5; round += 1) {
      const begin = performance.now();
      const [hello] = await node.many([JSON.stringify({ v: 1, id: 'bench', verb: 'hello', args: {} })]);
      if (hello?.code !== 0) throw new Error(`the node program did not answer: ${JSON.stringify(hello)}`);
      times.push(performance.now() - begin);
    }
    return median(times);
  } finally {
    node.remove();
  }
}

/** A call is in the row after the latest one whose end it could have waited for, also if only for a free channel. */
function inRows(calls: readonly SeenSshCall[], startMs: number): readonly (readonly SeenSshCall[])[] {
  const rows: SeenSshCall[][] = [];
  for (const call of calls) {
    const after = rows.findLastIndex((row) => row.some(({ at }) => at + startMs - 5 <= call.at));
    rows[after + 1] = [...(rows[after + 1] ?? []), call];
  }
  return rows;
}

function benchConfig(simulator: Simulator): Config {
  const config = demoConfig(simulator, 'a-secret-that-nobody-uses');
  const people = { ...config.people, alice: { ...config.people['alice']!, slack: ALICE.slack } };
  const clusters = { demo: { ...config.clusters['demo']!, channels: [OPS], alerts: [] } };
  return { ...config, people, clusters, limits: UNLIMITED, hooks: undefined, automations: {} } as Config;
}

/** The connections are open, as monitoring keeps them, but the bot no longer remembers which programs the nodes have. */
async function measure(startMs: number) {
  const ssh = { programSha256: nodeProgramSha256() };
  const simulator = await startSimulator({ speed: 0, ssh, github: true, pbs: true, past: true });
  simulator.allowMount(PHOTOS);
  addFileSources(simulator);
  let skippedMs = 0;
  const clock = { ...systemClock, now: () => systemClock.now() + skippedMs };
  const { asks, bot, stop, store } = await inProcessWith(benchConfig(simulator), ':memory:', 'by hand', clock);
  async function type(line: string) {
    skippedMs += 60_000;
    const before = simulator.sshCalls.length;
    const took = await asks(line, ANSWERED);
    const calls = simulator.sshCalls.slice(before);
    for (const { id } of await store.requests({ states: ['waiting'], limit: 10 }))
      await bot.requests.cancel(id, 'alice');
    return { line, took, calls, rows: inRows(calls, startMs) };
  }
  try {
    // The first round loads the code and opens the connections.
    for (const line of LINES) await type(line);
    simulator.faults.programStartMs = startMs;
    const measured = [];
    for (const line of LINES) measured.push(await type(line));
    return measured;
  } finally {
    await stop();
    await simulator.close();
  }
}

export async function fiveJobRows(printsCalls = false): Promise<Row[]> {
  const startMs = await measureProgramStart();
  return (await measure(startMs)).flatMap(({ line, took, calls, rows }): Row[] => {
    const named = rows.map((row) => row.map(({ node, request }) => `${node} ${request?.verb}`).join(', '));
    if (printsCalls) process.stdout.write(`${[line, ...named].join('\n  ')}\n`);
    return [
      { what: `${line}: in a row, of ${calls.length}`, measured: rows.length, unit: 'calls', aim: GOALS.callsInARow },
      { what: '  until its card, against one start of the program', measured: took, baseline: startMs, unit: 'ms' },
    ];
  });
}

if (import.meta.main) process.stdout.write(`${table(await fiveJobRows(true))}\n`);
