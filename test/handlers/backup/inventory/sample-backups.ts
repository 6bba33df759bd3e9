import { backup, type FakeWorld, fakeView, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

export const GUEST = { vmid: 117, node: 'ovh2' };
export const OURS = backup(117, 5, { size: 0 });
export const THEIRS = backup(117, 2, { owner: 'another-cluster' });
export const UNCLEAR = backup(117, 1, { owner: 'unknown' });
export const BLIND = { permissions: { '/': ['VM.Audit'] } };
export const readerOf = (given: Partial<FakeWorld>) => fakeView({ ...fourNodes(), backups: [], ...given });

export const STORAGES = fourNodes().storages['ovh2']!;
export const LOCAL_DOWN = { storages: { ovh2: STORAGES.map((one) => ({ ...one, active: one.id !== 'local' })) } };
