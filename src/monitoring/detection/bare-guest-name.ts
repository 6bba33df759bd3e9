import type { GuestName } from '../../core/alerts/news.ts';

/** Keeps of a guest only what names it, since a listed guest also has its node, status and tags. */
export const bareGuestName = ({ vmid, name, type }: GuestName): GuestName => ({ vmid, name: name || undefined, type });
