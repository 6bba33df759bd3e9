import type { GuestType } from '../cluster/guests.ts';
import { cardText, cardTextParts } from '../text/card-text.ts';
import type { Card, CardProxmoxLink, CardText, CardTextPart } from './card.ts';

/** Links lead to a guest in Proxmox's web interface. People log in there, so no link holds a ticket or a token. */

export interface LinkedGuest {
  readonly vmid: number;
  readonly type: GuestType;
  readonly node: string;
}

const linkTo =
  (page: CardProxmoxLink['opens']['page']) =>
  ({ vmid, type, node }: LinkedGuest, says: string): CardProxmoxLink => ({
    says,
    vmids: [vmid],
    opens: { page, type, node },
  });

export const linkToGuest = linkTo('guest');
export const linkToConsole = linkTo('console');

/** The window of a console has no login form, so the guest's page is always linked too. */
export const itsConsoleInProxmox = (guest: LinkedGuest): CardText =>
  cardText`${linkToConsole(guest, 'its console')} in ${linkToGuest(guest, 'Proxmox')}`;

export const isProxmoxLink = (part: CardTextPart): part is CardProxmoxLink =>
  typeof part !== 'string' && 'opens' in part;

/** For a sentence about several guests, where a link to one of them would mislead. */
export const withoutProxmoxLinks = (text: CardText): CardText =>
  cardText`${cardTextParts(text).map((part) => (isProxmoxLink(part) ? part.says : part))}`;

/** docs/internals/proxmox-behaviour.md has the source of both forms. */
export function urlOfLink({ vmids: [vmid], opens: { page, type, node } }: CardProxmoxLink, address: string): string {
  const url = new URL(address);
  const base = url.origin + url.pathname.replace(/\/?$/, '/');
  if (page === 'guest') return `${base}#v1:0:=${type}%2F${vmid}`;
  const viewer = type === 'qemu' ? 'console=kvm&novnc=1' : 'console=lxc&xtermjs=1';
  return `${base}?${viewer}&vmid=${vmid}&node=${encodeURIComponent(node)}`;
}

/** Gives each link its URL. `addressOf` is where people reach the web interface, for a guest on this node. */
export function withProxmoxUrls<C extends Card>(card: C, addressOf: (node: string) => string | undefined): C {
  const { lines = [], facts = [] } = card;
  const hasLink = (text: CardText) => cardTextParts(text).some(isProxmoxLink);
  if (!lines.some(hasLink) && !facts.some(({ value }) => hasLink(value))) return card;
  const withUrl = (part: CardTextPart): CardTextPart => {
    if (!isProxmoxLink(part)) return part;
    const address = addressOf(part.opens.node);
    return address === undefined ? part : { ...part, url: urlOfLink(part, address) };
  };
  const fill = (text: CardText) => (typeof text === 'string' ? text : text.map(withUrl));
  return {
    ...card,
    lines: card.lines?.map(fill),
    facts: card.facts?.map((fact) => ({ ...fact, value: fill(fact.value) })),
  };
}
