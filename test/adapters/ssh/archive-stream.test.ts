import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { connectTo, run, startNode } from '../../support/fakes/ssh-client.ts';
import { answer, tell } from '../../support/fakes/ssh-server.ts';

const PIECE = Buffer.alloc(64 * 1024, 'a');

test('an archive larger than the window of a channel follows its request whole', async () => {
  const server = await startNode({
    behaviour: (call) => tell(call, JSON.stringify({ v: 1, ok: true, id: 'r1', result: null }), 0),
  });
  async function* archive() {
    for (let count = 0; count < 80; count += 1) yield PIECE;
  }
  await connectTo(server).shell.ask('ovh1', run(), {}, archive());
  const [length = '', request = '', rest = ''] = server.calls[0]!.stdin.split('\n');
  expect(length).toBe(`+${request.length + 1}`);
  expect(rest.length).toBe(80 * PIECE.length);
});

test('an archive is read no further once the node has refused it', async () => {
  const server = await startNode({
    hasty(channel) {
      const error = { kind: 'conflict', what: 'Not restored', why: 'the file exists', next: 'choose another path' };
      channel.write(JSON.stringify({ v: 1, ok: false, id: 'r1', error }));
      channel.exit(5);
      channel.end();
    },
  });
  let isClosed = false;
  async function* endless() {
    try {
      for (;;) yield PIECE;
    } finally {
      isClosed = true;
    }
  }
  const failure = await failureOf(connectTo(server).shell.ask('ovh1', run(), {}, endless()));
  expect(failure).toMatchObject({ kind: 'conflict', sent: 'refused' });
  await expect.poll(() => isClosed).toBe(true);
});

test('a download arrives byte for byte, with its blanks at both ends', async () => {
  const bytes = Buffer.from([0x20, 0x0a, 0xff, 0x00, 0xc3, 0x28, 0x0a, 0x20]);
  const server = await startNode({
    behaviour(call) {
      if (call.request.id === 'r2') return answer(call, 'next');
      const head = `${JSON.stringify({ v: 1, ok: true, id: 'r1', result: null })}\n`;
      tell(call, Buffer.concat([Buffer.from(head), bytes]), 0);
    },
  });
  const { shell } = connectTo(server);
  expect(await buffer(shell.pull('ovh1', run(), 60))).toEqual(bytes);
  expect(await shell.ask('ovh1', run({}, 'r2'))).toBe('next');
});
