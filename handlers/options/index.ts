/** Commands share these options. Each has the same name and meaning in every command: a guest is always `vmid:`. */
export * from './alerts.ts';
export * from './backups.ts';
export * from './bandwidth.ts';
export * from './define.ts';
export * from './files.ts';
export * from './guest-settings.ts';
export * from './guests.ts';
export * from './ha.ts';
export * from './job-comment.ts';
export * from './new-container.ts';
export * from './people.ts';
export * from './sizes.ts';
export * from './snapshots.ts';
export * from './web-sites.ts';
