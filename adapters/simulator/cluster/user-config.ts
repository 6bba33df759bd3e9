import type { ClusterState } from './state.ts';

/** A deleted token leaves its rights in `user.cfg`. Each reader skips them with a warning, until the next write. */

const isLeftOver = ({ tokens }: ClusterState, ugid: string) => ugid.includes('!') && !tokens.has(ugid);

export const validAcl = (state: ClusterState) => state.acl.filter(({ ugid }) => !isLeftOver(state, ugid));

export const userConfigWarnings = (state: ClusterState): string[] =>
  state.acl.flatMap(({ ugid }) => (isLeftOver(state, ugid) ? `user config - ignore invalid acl token '${ugid}'` : []));
