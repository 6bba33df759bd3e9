import { SqlStore } from '../../../adapters/store/sql-store.ts';
import { noteDetails } from '../platforms/opened-details.ts';

/** Tells the stand-ins what each bot of this process has put behind a button Details. */

const { saveDetails } = SqlStore.prototype;

SqlStore.prototype.saveDetails = async function (details, at) {
  await saveDetails.call(this, details, at);
  noteDetails(details);
};
