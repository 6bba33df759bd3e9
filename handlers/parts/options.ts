/** Commands share these options. Each has the same name and meaning in every command: a guest is always `vmid:`. */
export * from './options/alerts.ts';
export * from './options/backups.ts';
export * from './options/define.ts';
export * from './options/files.ts';
export * from './options/guests.ts';
export * from './options/ha.ts';
export * from './options/new-container.ts';
export * from './options/people.ts';
export * from './options/sizes.ts';
export * from './options/snapshots.ts';
export * from './options/web-sites.ts';
