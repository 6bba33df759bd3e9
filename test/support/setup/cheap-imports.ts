import { existsSync } from 'node:fs';
import { registerHooks, setSourceMapsSupport } from 'node:module';

// Vitest turns source maps on. Stripped types leave every line in its place, so Node would only read those of libraries.
setSourceMapsSupport(false);

// Vitest reports each import to its main process, which only watching for changes needs. A worker has ten thousand.
// A hook that is registered later is asked first, and our own files are named in full.
if (!process.env['VITEST_MODE']?.includes('WATCH')) {
  const found = new Set<string>();
  registerHooks({
    resolve(specifier, context, next) {
      if (!/^\.\.?\/.*\.ts$/.test(specifier)) return next(specifier, context);
      const url = new URL(specifier, context.parentURL);
      if (!found.has(url.href) && !existsSync(url)) return next(specifier, context);
      found.add(url.href);
      return { url: url.href, shortCircuit: true };
    },
  });
}
