// `doctor` and a running bot report a disk that is almost full, which says nothing about the code under test.

const SOURCE = `
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
const real = fs.statfsSync;
fs.statfsSync = (path) => Object.assign(real(path), { bavail: 2 ** 24 });
syncBuiltinESMExports();`;

/** A Node that imports this sees free space on every disk. It is no file, since other accounts may not read ours. */
export const ROOMY_DISK = `data:text/javascript,${encodeURIComponent(SOURCE)}`;
