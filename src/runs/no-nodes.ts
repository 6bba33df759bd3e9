import { fail } from '../core/failure.ts';
import type { NodeReader } from '../core/nodes.ts';

/** The nodes of a cluster without `shell:` in the config: nothing can be asked there. */
export function noNodes(cluster: string): NodeReader {
  const lacks = (gives: string) => async () =>
    fail('unavailable', {
      what: `The nodes of ${cluster} were not asked`,
      why: `The bot has no SSH access to the nodes of ${cluster}, needed for ${gives}`,
      next: `ask an admin to add shell: to ${cluster} in the config; bascule setup node prints how`,
      sent: 'no',
    });
  return {
    has: () => false,
    hello: lacks('seeing which program is there'),
    zfsSnapshots: lacks('seeing snapshots that Proxmox does not know'),
    users: lacks('seeing who can log in to a container'),
    jumpKeys: lacks('seeing the keys of the jump account'),
    quorumFacts: lacks('seeing the votes as a node counts them'),
    ports: lacks('comparing a restored copy with its original'),
    systemFacts: lacks('seeing storage, network and services of the nodes'),
    logins: lacks('seeing who can log in to the nodes'),
    lostGuest: lacks('starting the guests of a node that is off'),
    webSites: lacks('publishing web sites'),
    reached: lacks('publishing web sites'),
    versions: lacks('finding a file in snapshots'),
    stat: lacks('finding a file in snapshots'),
    show: lacks('reading a file of a container'),
    below: lacks('finding a file in snapshots'),
    knowsStorages: lacks('seeing the volumes of a guest'),
    tellsTies: lacks('recovering a guest'),
    closesCopies: lacks('restoring files'),
    checksFolders: lacks('restoring files'),
    opensBindMounts: lacks('restoring files'),
    packed: lacks('reading a replica'),
    async *pack() {
      yield await lacks('reading a replica')();
    },
    dryRun: lacks('changing what is inside a container'),
  };
}
