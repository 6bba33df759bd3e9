import { expect, onTestFinished } from 'vitest';
import { createWeb } from '../../../adapters/web/index.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import { fail } from '../../../src/core/failure.ts';
import { scriptedDesk } from '../../contract/scripted-receiver.ts';
import { type Listener, listen, openSession } from '../../contract/web-client.ts';

export const place = { platform: 'web', channel: 'ops' } as const;
export const card = (title: string, more: Partial<Card> = {}): Card => ({ title, tone: 'plain', ...more });

export const titles = ({ messages }: Listener) =>
  [...messages.values()].sort((a, b) => a.order - b.order).map((message) => message.card?.title ?? message.text);
export const shows = (listener: Listener, wanted: unknown[]) =>
  expect.poll(() => titles(listener), { interval: 10 }).toEqual(wanted);

export async function openWeb() {
  const plugs = new Map([['ovh1', true]]);
  const errors: string[] = [];
  const open: Listener[] = [];
  const page = async (person: string) => {
    const listener = await listen(web.url, person);
    open.push(listener);
    return listener;
  };
  const web = createWeb({
    host: '127.0.0.1',
    port: 0,
    people: [
      { id: 'alice', name: 'Alice', about: 'admin' },
      { id: 'bob', name: 'Bob', about: 'viewer' },
    ],
    channels: [{ id: 'ops', name: 'ops', about: '' }],
    panel: {
      title: 'Plugs',
      switches: async () => [...plugs].map(([id, on]) => ({ id, label: id, on, hint: 'a\u202Eb' })),
      async flip(id, on) {
        if (id === 'stuck') fail('conflict', { what: 'no', why: 'the plug is stuck', next: '' });
        plugs.set(id, on);
      },
    },
    log: { warn() {}, error: (_, message) => errors.push(message) },
  });
  const desk = scriptedDesk();
  await web.start(desk);
  const session = await openSession(web.url);
  onTestFinished(async () => {
    for (const listener of open) listener.close();
    await web.stop();
  });
  return { web, desk, session, plugs, errors, page };
}
