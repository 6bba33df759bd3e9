import { readConfig } from '../config/read.ts';
import type { Config } from '../config/schema.ts';

/** Reads the config with only the secrets of the store, which are all that `bascule audit` and `replay` need. */
export const readConfigWithStoreSecrets = (file: string): Config => readConfig(file, process.env, 'of the store');
