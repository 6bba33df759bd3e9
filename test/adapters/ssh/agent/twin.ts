import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { GuestSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { ManualClock, startSimulator } from '../../../../adapters/simulator/index.ts';
import { UNWORDED_NEXT } from '../../../../adapters/simulator/node-program/answer.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { gist, recording } from './recordings.ts';

/** The simulator as the real node of test/system/emulated-node is, to be asked what that was asked. */

export const NODE = 'ovh2';

/** The values of these fields are replaced by their types. */
const blurred = (value: unknown, fields: readonly string[]): unknown =>
  JSON.parse(JSON.stringify(value), (key, inner) =>
    fields.includes(key) && typeof inner !== 'object' ? typeof inner : inner,
  );

export async function openTwin(...guests: (Partial<GuestSpec> & { vmid: number })[]) {
  const clock = new ManualClock();
  const simulator = await startSimulator({
    speed: 0,
    clock,
    ssh: { programSha256: nodeProgramSha256() },
    world: {
      cluster: 'off',
      nodes: [{ name: 'ovh1' }, { name: NODE }],
      qdevice: { host: '127.0.0.1:5403' },
      storages: ['local-zfs', 'tank', 'faint', 'frail'].map((id) => ({
        id,
        type: 'zfspool',
        content: ['rootdir'],
        total: 1e12,
      })),
      guests: guests.map((guest) => ({ node: NODE, name: `ct${guest.vmid}`, storage: 'local-zfs', disk: 1, ...guest })),
    },
  });
  onTestFinished(() => simulator.close());
  const agent = simulator.nodeProgram(NODE);

  /** What the real node answered and what the twin answers, under the same /etc/bascule-node.json. */
  async function both(name: string) {
    const { request, answer, files } = recording(name);
    const config = JSON.parse(files['/etc/bascule-node.json']!);
    agent.config = { ...config, vmids: config.vmids.map(String) };
    const { stdout } = await agent.answer(Buffer.from(JSON.stringify({ v: 1, id: 'run-1', ...request })));
    const [real, twin] = [gist(answer), gist(JSON.parse(stdout))];
    if (twin.next === UNWORDED_NEXT) return { real: { kind: real.kind }, twin: { kind: twin.kind } };
    return { real, twin };
  }

  return {
    simulator,
    world: simulator.world,
    agent,
    clock,
    both,
    /** The twin answers as in that recording. The fields named may differ, but not in their type. */
    async says(name: string, ...differing: string[]) {
      const { real, twin } = await both(name);
      expect.soft(blurred(twin, differing), name).toEqual(blurred(real, differing));
    },
    /** The same of one part of the answer. */
    async saysOf(name: string, part: (answer: ReturnType<typeof gist>) => unknown, ...differing: string[]) {
      const { real, twin } = await both(name);
      expect(part(real), name).toBeDefined();
      expect.soft(blurred(part(twin), differing), name).toEqual(blurred(part(real), differing));
    },
    put(vmid: number, path: string, text: string) {
      const place = join(simulator.files(vmid), path);
      mkdirSync(dirname(place), { recursive: true });
      writeFileSync(place, text);
    },
  };
}
