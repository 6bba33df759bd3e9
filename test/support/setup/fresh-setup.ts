import { registerHooks } from 'node:module';

// Node runs each URL only once, so Vitest adds the time to that of a setup file. Our clock is put back for every test,
// and a file of tests that met an earlier time again would run without its hooks.
const SETUP_FILE = /\/support\/setup\/[\w-]+\.ts\?/;
let loads = 0;

registerHooks({
  resolve(specifier, context, next) {
    const found = next(specifier, context);
    return SETUP_FILE.test(found.url) ? { ...found, url: `${found.url}&load=${++loads}` } : found;
  },
});
