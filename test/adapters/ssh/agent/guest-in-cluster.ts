import { CT, CT_CONFIG, FOLDER, failing, type Given, STOPPED, VOLUME } from './scenario.ts';

export const withOvh2 = (ovh2: object): Given => ({
  members: JSON.stringify({
    nodename: 'ovh1',
    cluster: { quorate: 1 },
    nodelist: { ovh1: { id: 1, online: 1, ip: '10.0.0.1' }, ovh2: { id: 2, ...ovh2 } },
  }),
});
export const HERE = 'nodes/ovh1/lxc/103.conf';

export const GUEST_IN_CLUSTER: Given = {
  ...STOPPED,
  ...withOvh2({ online: 0, ip: '10.0.0.2' }),
  [HERE]: CT_CONFIG,
  'nodes/ovh2/lxc': FOLDER,
  'tools/corosync-quorumtool': 'echo "    Nodeid      Votes Name"; echo "0x00000001          1 10.0.0.1 (local)"',
  datasets: `${VOLUME}\tfilesystem\t1\t1\tyes\t/x\t1000\n`,
  snapshots: `${VOLUME}@__replicate_103-0_1795000000__\t1795000000\t1\t1\t7\t0\n`,
  jobs: JSON.stringify({ nightly: { vmid: '103', schedule: '02:00' } }),
};

export const vmid = 103;
export const marker = 'bascule:run-1';
export const type = 'lxc';
export const NO_QUORUM = failing('no quorum');
export const marked = (lines: string): Given => ({ [CT]: `#${marker}\n${CT_CONFIG}${lines}\n` });
