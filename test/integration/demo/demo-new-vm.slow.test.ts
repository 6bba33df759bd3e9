import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import { startDemo } from '../../../src/cli/demo.ts';
import { RUN_IT } from '../../../src/core/text/common-words.ts';
import { listen, openSession, post } from '../../contract/web-client.ts';

test('in the demo, Alice makes a VM, publishes it, fills its disk, gives it another, and restores a file of VM 200', async () => {
  const demo = await startDemo({ taskMs: 20, speed: 60 });
  const page = await listen(demo.url, 'alice');
  try {
    const session = await openSession(demo.url);
    const deliver = (path: string, body: object) => post(demo.url, session, path, { id: randomUUID(), ...body });
    const say = (text: string) => deliver('/api/say', { person: 'alice', channel: 'ops', input: { text } });
    const shown = () => JSON.stringify([...page.messages.values()].map(({ card }) => card));
    const reads = (text: string) => expect.poll(shown, { timeout: 40_000 }).toContain(text);
    const press = async (person: string, label: string) => {
      const fits = (action: { label: string }) => action.label === label;
      const find = () => [...page.messages.values()].findLast(({ card }) => card?.actions.some(fits));
      await reads(`"${label}"`);
      const { card, channel, id } = find()!;
      await deliver('/api/press', { person, channel, message: id, ref: card!.actions.find(fits)!.ref });
    };
    await say('vm create builder');
    await press('oscar', 'Approve');
    await reads('ssh alice@10.1.0.202');
    await reads('The VM answers a ping');
    await say('proxy add builder.example.org 202 port:80');
    await press('oscar', 'Approve');
    await reads('Published');
    await deliver('/api/flip', { switch: 'new-vm-disk', on: false });
    await expect.poll(() => demo.simulator.world.guest(202)?.filled).toHaveProperty('scsi0');
    await say('disk add 202 disk:50');
    await press('alice', RUN_IT);
    await expect
      .poll(() => demo.simulator.world.guest(202)?.config['scsi2'], { timeout: 20_000 })
      .toContain('size=50G');
    await say('file versions 200 /etc/hosts');
    await press('alice', 'Replace with backup 1');
    await press('oscar', 'Approve');
    await reads('Replaced: /etc/hosts in VM 200');
  } finally {
    page.close();
    await demo.stop();
  }
});
