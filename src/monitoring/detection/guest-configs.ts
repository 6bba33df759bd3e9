import type { Observation } from '../../core/alerts/news.ts';
import { GuestConfigAnswer, startsAtBoot } from '../../core/pve/answers/guest-config.ts';
import { parseGuestSetup } from '../../core/pve/guest-config.ts';
import { oncePerAnswer, pathWithoutQuery } from './read-answers.ts';

/** Asks for a guest's config and reads it. Every detector gets each answer, whichever of them wanted it. */

type GuestPlace = { readonly node: string; readonly type: string; readonly vmid: number | string };

export const GUEST_CONFIG_PATH = /^\/nodes\/([^/]+)\/(lxc|qemu)\/(\d+)\/config$/;

export const configEndpoint = ({ node, type, vmid }: GuestPlace): string => `/nodes/${node}/${type}/${vmid}/config`;

/** A node is asked for one config at a time, and only once for a config that several detectors want. */
export function configQuery(
  guest: Omit<GuestPlace, 'type'> & Readonly<{ type?: string; status?: string }>,
  every: number,
) {
  if (!guest.type || guest.status === 'unknown') return [];
  return [{ endpoint: configEndpoint({ ...guest, type: guest.type }), every, queue: `configs of ${guest.node}` }];
}

export const parseConfigAnswer = oncePerAnswer((data) => {
  const config = GuestConfigAnswer.safeParse(data).data;
  return config && { config, setup: parseGuestSetup(config), onboot: startsAtBoot(config) };
});

/** If the config could not be read, the result only says which guest was asked. */
export function readGuestConfig({ endpoint, status, data }: Observation) {
  const [, node, , vmid] = GUEST_CONFIG_PATH.exec(pathWithoutQuery(endpoint)) ?? [];
  return { node, vmid: Number(vmid), ...(status === 200 ? parseConfigAnswer(data) : undefined) };
}
