// Runs the .NET runtime outside the page's thread, so that a search does not freeze the page.
import { dotnet } from './runtime/dotnet.js';

const loaded = dotnet.create().then(runtime => runtime.getAssemblyExports('Synod.Explorer.Browser'));

addEventListener('message', async ({ data: [name, ...parameters], ports: [reply] }) => {
  try {
    reply.postMessage({ result: JSON.parse((await loaded).Synod.Explorer.Browser.Exports[name](...parameters)) });
  } catch (error) {
    reply.postMessage({ error: error.message });
  }
});
