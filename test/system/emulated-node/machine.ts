import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { aroundAll, inject } from 'vitest';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { openSsh } from '../../../adapters/ssh/index.ts';
import { nodeReader } from '../../../adapters/ssh/reader.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { Failed, type PlainFailure, plainFailure } from '../../../src/core/failure.ts';
import { makeLog } from '../../../src/core/log.ts';
import type { NodeRequestMode } from '../../../src/core/node-program/nodes.ts';
import type { Json } from '../../../src/core/plans/plan.ts';
import { RootShell } from './root-shell.ts';
import { addressOf, guestFile } from './start.ts';

/** The machine's name, which a node of the simulated cluster has too. */
export const NODE = 'ovh2';

const CONFIG = '/etc/bascule-node.json';
const folder = inject('machine');
const { port, hostKey } = addressOf(folder);

export interface AskOptions {
  readonly mode?: NodeRequestMode;
  readonly id?: string;
  readonly archive?: AsyncIterable<Uint8Array>;
}

/** The running machine: as root through {@link RootShell}, and as the bot through its own SSH adapter. */
class Machine extends RootShell {
  /** `shell:` of a config that reaches it. */
  readonly shell = {
    user: 'bascule',
    key: readFileSync(join(folder, 'bot'), 'utf8'),
    nodes: { [NODE]: { host: '127.0.0.1', port, hostKeys: [hostKey] } },
  };
  readonly ssh = openSsh({
    ...this.shell,
    sha256: nodeProgramSha256(),
    clock: systemClock,
    log: makeLog('error', { write: () => undefined }),
  });
  readonly reader = nodeReader(this.ssh, 'off', systemClock);

  static async reach(): Promise<Machine> {
    const reached = new Machine();
    await reached.logIn(port, join(folder, 'root'));
    return reached;
  }

  /** The result of a verb. Throws Failed. */
  // biome-ignore lint/suspicious/noExplicitAny: Tests assert the shape of an answer themselves.
  async ask<T = any>(verb: string, args: object = {}, options: AskOptions = {}): Promise<T> {
    const { mode = 'run', id = randomUUID(), archive } = options;
    return (await this.ssh.ask(NODE, { verb, mode, id, args: args as Json }, { seconds: 600 }, archive)) as T;
  }

  /** Changes what root allows on the node, until `work` is done. */
  async allowing<T>(settings: object, work: () => Promise<T>): Promise<T> {
    const before = await this.sh(`cat ${CONFIG}`);
    await this.put(CONFIG, JSON.stringify({ ...JSON.parse(before), ...settings }));
    try {
      return await work();
    } finally {
      await this.put(CONFIG, before);
    }
  }

  bootId(): Promise<string> {
    return this.sh('cat /proc/sys/kernel/random/boot_id');
  }

  /**
   * Reboots the machine and logs in again. `whenGone` is called once it no longer answers. It comes back without pools
   * and bridge, which other tests need: call {@link prepare} then.
   */
  async reboot(whenGone: () => Promise<void>): Promise<void> {
    if ((await this.sh('cat /proc/cmdline')).includes('panic=-1'))
      throw new Error('This machine was started by an older checkout, and a reboot would end it. Start it again.');
    const before = await this.bootId();
    const closed = this.untilClosed();
    await this.tries('systemctl reboot');
    await closed;
    await whenGone();
    const end = performance.now() + 10 * 60_000;
    while (performance.now() < end) {
      const now = await this.logIn(port, join(folder, 'root'))
        .then(() => this.bootId())
        .catch(() => before);
      if (now !== before) return;
      await sleep(1000);
    }
    throw new Error(`The machine did not come back. See ${join(folder, 'console.log')}`);
  }

  async prepare(): Promise<void> {
    await this.sh(guestFile('prepare.sh'), { seconds: 900 });
  }

  override async close(): Promise<void> {
    await this.ssh.close();
    await super.close();
  }
}

export const machine = await Machine.reach();
aroundAll((runFile) => runFile().finally(() => machine.close()));

/** Why a call failed that must fail. */
export async function refusal(call: Promise<unknown>): Promise<PlainFailure> {
  let result: unknown;
  try {
    result = await call;
  } catch (error) {
    if (error instanceof Failed) return plainFailure(error.failure);
    throw error;
  }
  throw new Error(`It was not refused: ${JSON.stringify(result)}`);
}
