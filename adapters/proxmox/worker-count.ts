/**
 * No answer of Proxmox says how many workers of pvedaemon wait, but each serves one request at a time. So if quick reads
 * pass beside one slow read, two workers are free, and beside two slow reads, all three. Neither read touches a storage.
 * docs/internals/proxmox-behaviour.md has the trials.
 */

/** The way to one node, and the watch that times it in milliseconds. */
export interface TimedLine {
  /** `services` runs systemctl about twenty times, and `hosts` returns a small file. It rejects unless it is answered. */
  read(name: 'services' | 'hosts'): Promise<void>;
  now(): number;
  sleep(ms: number): Promise<void>;
}

interface Round {
  readonly slowReads: number;
  /** The longest time in which no quick read may have been served. */
  readonly longestGap: number;
  /** The time from the round's start to its last slow answer, and between its slow answers. */
  readonly length: number;
  readonly spread: number;
}

/** Another client, or a connection that has to be opened first, can spoil a round. */
const ROUNDS = 3;
const QUICK_READS_PER_SLOW = 6;
const MAX_QUICK_READS = 30;

/** Returns how many workers wait at most. A disturbance makes the number too high. It rejects if a read does. */
export async function measureHeldWorkers(line: TimedLine): Promise<number> {
  const fastest = { services: Infinity, hosts: Infinity };
  const answeredAt = async (name: keyof typeof fastest) => {
    const began = line.now();
    await line.read(name);
    fastest[name] = Math.min(fastest[name], line.now() - began);
    return line.now();
  };
  // A slow read holds its worker for this long. The rest of its time is the way there and back.
  const workMs = () => Math.max(0, fastest.services - fastest.hosts);

  async function runRound(slowReads: number): Promise<Round> {
    const [ends, gaps, errors]: [number[], number[], unknown[]] = [[], [], []];
    const sent: Promise<unknown>[] = [];
    const send = (name: keyof typeof fastest, into: number[], from = 0) =>
      sent.push(
        answeredAt(name).then(
          (at) => into.push(at - from),
          (error) => errors.push(error),
        ),
      );
    const began = line.now();
    let previous = began;
    for (let tick = 0; tick < MAX_QUICK_READS && ends.length < slowReads && errors.length === 0; tick += 1) {
      // A worker accepts all that arrives in the same instant, so each read has a tick of its own.
      if (tick < slowReads) send('services', ends);
      else send('hosts', gaps, previous);
      previous = line.now();
      await line.sleep(workMs() / QUICK_READS_PER_SLOW);
    }
    await Promise.all(sent);
    if (errors.length > 0) throw errors[0];
    const lastEnd = Math.max(...ends);
    const longestGap = Math.max(...gaps, lastEnd - previous);
    return { slowReads, longestGap, length: lastEnd - began, spread: lastEnd - Math.min(...ends) };
  }

  const rounds: Round[] = [];
  // Without a spare worker, a gap lasts as long as the slow reads run side by side. Half of that is the margin.
  const hadSpare = ({ longestGap }: Round, apartMs: number) => longestGap - fastest.hosts < (workMs() - apartMs) / 2;
  function hasSpareBeside(slowReads: number): boolean {
    const good = rounds.filter((round) => round.slowReads === slowReads && hadSpare(round, round.spread));
    // Reads that end together, but late, have shared a CPU or were held up on the way. That has to happen twice to count.
    return good.length > 1 || good.some((round) => hadSpare(round, round.length - fastest.services));
  }
  // The first slow read goes alone, in case it hangs.
  for (const name of ['hosts', 'services', 'hosts'] as const) await answeredAt(name);
  for (const slowReads of [1, 2]) {
    for (let n = 0; n < ROUNDS && !hasSpareBeside(slowReads); n += 1) rounds.push(await runRound(slowReads));
    if (!hasSpareBeside(1)) return 2;
  }
  return hasSpareBeside(2) ? 0 : 1;
}
