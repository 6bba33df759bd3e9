/** Where the store is: the file of the embedded SQLite, or a `postgres://` URL. */
export type StoreLocation = { readonly file: string } | { readonly url: string };

export type DatabaseKind = 'sqlite' | 'postgres';

export function databaseKindOf(location: StoreLocation): DatabaseKind {
  return 'url' in location ? 'postgres' : 'sqlite';
}
