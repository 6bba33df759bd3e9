import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, cpus, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { whyNoRealNode } from '../system/node/real-node.ts';
import { discordAck, slackHttp, slackSocket } from './acks.ts';
import { openCluster } from './bots.ts';
import { callRows } from './calls.ts';
import { dailyWorkRows } from './daily-work.ts';
import { type Duel, type Sides, WIDTH } from './duel.ts';
import { firstLook, watching } from './estates.ts';
import { benchFiles } from './files.ts';
import { fiveJobRows } from './five-jobs.ts';
import { footprintRows } from './footprint.ts';
import { GOALS } from './goals.ts';
import { hangRows } from './hangs.ts';
import { rowsOf } from './in-process.ts';
import { benchOpenSsh, noOpenSsh } from './openssh.ts';
import { quorumAnswer } from './quorum.ts';
import { recoverRows } from './recover.ts';
import { requestRows } from './requests.ts';
import { roundTripRows } from './round-trips.ts';
import { median } from './stats.ts';
import { type Row, table } from './table.ts';
import { toolStartRows } from './tool-starts.ts';

/**
 * `npm run bench`: how quick and how big the bot is, beside the smallest bot that the same libraries allow, in one
 * run on one machine. Numbers to look at; no test asserts them. `--quick` for a look, `--only acks,footprint` for a part.
 */
const { values } = parseArgs({ options: { quick: { type: 'boolean' }, only: { type: 'string' } } });
const quick = values.quick === true;
const parts = {
  acks,
  quorum,
  store: () => rowsOf('test/bench/store.ts', folder),
  'round-trips': roundTripRows,
  'five-jobs': () => fiveJobRows(),
  'tool-starts': toolStarts,
  hangs: hangRows,
  recover: recoverRows,
  downtime: () => rowsOf('test/bench/downtime.ts', folder),
  lists: () => rowsOf('test/bench/lists.ts', folder),
  schedules: () => rowsOf('test/bench/schedules.ts', folder),
  watching: () => watching(folder, quick),
  requests: requestRows,
  calls: callRows,
  'daily-work': () => dailyWorkRows(),
  'first-look': () => firstLook(folder, quick),
  openssh,
  files,
  footprint: footprints,
};
const chosen = (values.only?.split(',') ?? Object.keys(parts)).map((name) => {
  if (!Object.hasOwn(parts, name)) throw new Error(`there is no part ${name}: ${Object.keys(parts).join(', ')}`);
  return parts[name as keyof typeof parts];
});

/** What Proxmox VE 8.4 and 9.2 took for GET /cluster/status on idle test machines was 21 to 29 ms. */
const THINKS_MS = 20;

const folder = mkdtempSync(join(tmpdir(), 'bascule-bench-'));
try {
  const rows: Row[] = [];
  for (const part of chosen) rows.push(...(await part()));
  const machine = `${availableParallelism()} cores (${cpus()[0]?.model.trim() ?? 'unknown'}), ${Math.round(totalmem() / 1e9)} GB`;
  process.stdout.write(`${machine}, Node ${process.version}${quick ? ', quick run' : ''}\n\n${table(rows)}\n`);
} finally {
  rmSync(folder, { recursive: true, force: true });
}

async function acks(): Promise<Row[]> {
  const cluster = await openCluster();
  const effort = quick ? { warmUp: 64, alone: 150, crowds: 4 } : { warmUp: 320, alone: 3000, crowds: 20 };
  try {
    return [
      ...ackRows('Slack, Socket Mode', await slackSocket(folder, cluster, effort)),
      ...ackRows('Slack, HTTP', await slackHttp(folder, cluster, effort)),
      ...ackRows('Discord', await discordAck(folder, cluster, effort)),
    ];
  } finally {
    await cluster.close();
  }
}

function ackRows(where: string, { alone, crowd }: Duel): Row[] {
  return [
    medianRow(`slash to ack, ${where}, one at a time, p50`, alone, GOALS.acknowledgementRatio),
    medianRow(`slash to ack, ${where}, ${WIDTH} at once, p50`, crowd, GOALS.acknowledgementRatio),
  ];
}

async function quorum(): Promise<Row[]> {
  const [warmUp, count] = quick ? [30, 150] : [200, 1000];
  const sides = await quorumAnswer(join(folder, 'quorum.sqlite'), THINKS_MS, warmUp, count);
  return [
    medianRow(`quorum against one API call, ${THINKS_MS} ms per call as recorded, p50`, sides, GOALS.quorumRatio),
  ];
}

async function openssh(): Promise<Row[]> {
  const why = noOpenSsh();
  if (why !== undefined) return leftOut('exec against OpenSSH', why);
  const { ours, bare, master } = await benchOpenSsh(folder, quick ? 10 : 50, quick ? 60 : 500);
  return [
    medianRow('exec over the pool against raw ssh2, to OpenSSH, p50', { ours, bare }),
    medianRow('exec over the pool against an OpenSSH ControlMaster, p50', { ours, bare: master }),
  ];
}

async function toolStarts(): Promise<Row[]> {
  const why = whyNoRealNode();
  return why === undefined ? toolStartRows() : leftOut('starts of qm, pct and pvesh', why);
}

async function files(): Promise<Row[]> {
  const why = whyNoRealNode();
  if (why !== undefined) return leftOut("restores and versions of files by the node's helper", why);
  const effort = quick
    ? { rounds: 1, megabytes: 1024, files: 20_000, snapshots: 500 }
    : { rounds: 7, megabytes: 1024, files: 20_000, snapshots: 500 };
  const { restores, versions, snapshots } = await benchFiles(effort);
  return [
    ...restores.flatMap(({ what, state, answered, onDisk }) => {
      const name = `file restore of ${what} against cp -a, container ${state}`;
      const aim = what.includes('files') ? 1.3 : 1.1;
      return [
        medianRow(`${name}, p50`, answered, aim),
        ...(what.includes('MiB') ? [medianRow(`${name}, until it is on the disk, p50`, onDisk, aim)] : []),
      ];
    }),
    { what: `file versions over ${snapshots} snapshots, p50`, measured: median(versions), unit: 'ms', aim: 1000 },
  ];
}

function medianRow(what: string, { ours, bare }: Sides, aim?: number): Row {
  return { what, measured: median(ours), baseline: median(bare), unit: 'ms', aim };
}

function leftOut(what: string, why: string): Row[] {
  process.stdout.write(`left out: ${what}: ${why}\n`);
  return [];
}

async function footprints(): Promise<Row[]> {
  const cluster = await openCluster();
  try {
    return await footprintRows(folder, cluster, quick ? 3 : 5);
  } finally {
    await cluster.close();
  }
}
