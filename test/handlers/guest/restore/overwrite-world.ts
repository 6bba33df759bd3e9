import { expect } from 'vitest';
import { CANCEL_REQUEST } from '../../../../src/core/text/common-words.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { endOf } from '../../../support/fakes/request-end.ts';

/** Alice has asked for this command. She and Oscar give every yes that its card asks for, and it ends well. */
export async function agree(world: World, command: string): Promise<void> {
  const card = await world.alice.reads(`[${CANCEL_REQUEST}]`);
  const { plan } = await world.request(command);
  const asksToType = card.includes('[Confirm…]') || card.includes('[Run it…]');
  if (asksToType) await world.alice.confirms(plan.target.id);
  if (card.includes('[Approve]')) await world.oscar.clicks('Approve');
  else if (!asksToType) await world.alice.runsIt();
  expect(await endOf(world, command)).toMatchObject({ state: 'done', note: '' });
}

export async function overwrite(world: World, vmid: number, options = ''): Promise<void> {
  const command = `${world.guest(vmid)?.kind === 'qemu' ? 'vm' : 'ct'} restore`;
  await world.alice.says(`${command} vmid:${vmid} overwrite:yes ${options}`);
  await agree(world, command);
}
