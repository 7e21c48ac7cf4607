import { Browser } from '../../world/browser/browser.ts';
import type { World } from '../../world/world.ts';
import { documentOf } from '../live-pages/documents.ts';
import { awaitPages, Page } from '../live-pages/page.ts';
import { tenant, type SimulatedDriver } from './simulated-driver.ts';
import { guest } from './team.ts';

const name = 'Tasks';
const field =
  'tasks(first: 20, consistency: $level) { totalCount nodes { id title votes boardId } }';

/** Shows the guest's tasks through the real client. Returns a function that closes the page, and says if it was stale. */
export function openLivePage(world: World, driver: SimulatedDriver): () => Promise<string[]> {
  const apiOf = (gateway) => driver.apiOf(gateway);
  const browser = new Browser(world, { tenant, user: guest, apiOf });
  const query = { name, ...documentOf(`query ${name}`, field) };
  const page = new Page(world, browser, { query, variables: { level: 'QUORUM' } });
  return async () => {
    const stale = await awaitPages(driver, [page], 30_000);
    page.close();
    browser.client.stop();
    return stale;
  };
}
