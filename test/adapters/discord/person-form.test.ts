import { expect, test } from 'vitest';
import type { CommandForm } from '../../../src/core/chat/chat.ts';
import { menu } from '../../contract/scripted-receiver.ts';
import { openRoom, registered } from './server-with-bot.ts';

const option = (name: string, required: boolean) => ({ name, summary: `The ${name}`, required, completes: false });
const options = [option('person', true), option('vmid', true), option('expires', false)];
const grant = { name: 'ssh grant', summary: 'x', examples: [], private: false, risk: 'disruptive', options };

test('"SSH access…" on a person asks for the rest, and is sent as ssh grant for them', async () => {
  const room = await openRoom();
  registered(room.discord, [...menu, grant]);
  const { desk, discord } = room;
  const asked: string[] = [];
  desk.form = async (text): Promise<CommandForm> => {
    asked.push(text);
    return { command: 'ssh grant', title: 'ssh grant', fields: options.map((one) => ({ ...one, label: one.name })) };
  };
  const alice = discord.user('alice', { administrator: true });
  const bob = discord.user('bob');
  const modal = await alice.choosesOn(bob.id, 'SSH access…').modal();
  expect(asked).toEqual([`ssh grant person:<@${bob.id}>`]);
  expect(JSON.stringify(modal.body)).not.toContain('"person"');
  alice.submits(modal, { vmid: '103', expires: '' });
  await discord.waitFor(() => desk.asks.length > 0, 'the command');
  expect(desk.asks).toMatchObject([
    { input: { command: 'ssh grant', options: { person: `<@${bob.id}>`, vmid: '103' } }, actor: { id: alice.id } },
  ]);
  expect(discord.violations).toEqual([]);
});
