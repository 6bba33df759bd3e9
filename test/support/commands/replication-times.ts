/** The two times of a replication job that has last copied the guest's present disks then. 0 means never. */
export const copiedAt = (at: number) => ({ lastGoodRun: at, replicaAt: at });

/** The same for a guest that was overwritten since. */
export const copiedBeforeRestoreAt = (at: number) => ({ lastGoodRun: at, replicaAt: 0 });
