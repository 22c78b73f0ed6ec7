using Synod.Api.Zeo.Databases;
using Synod.Api.Zeo.Protocol;
using Synod.Hosting.Channels;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Connections;

/// <summary>
/// Answers the requests of one client that may read very much. Each reads a frozen state on another thread, so that
/// other requests do not wait. All clients share the semaphore, so a node runs one search at a time.
/// </summary>
internal sealed class SearchQueue(
    ZeoConnection connection, ClientOutbox outbox, SemaphoreSlim running, CancellationToken closed)
{
    private Task _lastSearch = Task.CompletedTask;

    public void Submit(in ZeoRequest request, Func<ObjectTables, Progress, byte[]> answer)
    {
        var id = request.Id;
        connection.Node.Submit(new ObjectQuery(
            linearizable: false,
            database => _lastSearch = SearchAsync(id, database.Freeze(), database.Progress, answer),
            failure =>
            {
                connection.RequestEnded();
                connection.Close($"a read is not possible: {failure}");
            }));
    }

    private async Task SearchAsync(
        ReadOnlyMemory<byte> id, IMapReader frozen, Progress progress, Func<ObjectTables, Progress, byte[]> answer)
    {
        using (frozen)
        {
            await _lastSearch.ConfigureAwait(false);
            if (!await TryBeginSearchAsync().ConfigureAwait(false))
            {
                return;
            }
            try
            {
                connection.Send(connection.IsClosed
                    ? []
                    : await Task.Run(() => answer(new ObjectTables(frozen), progress)).ConfigureAwait(false));
            }
            catch (Exception e) when (CallDispatcher.IsMalformed(e))
            {
                connection.Send(ZeoErrors.WithText(id, "builtins.TypeError", e.Message));
            }
#pragma warning disable CA1031 // Without an answer, the client would wait without end.
            catch (Exception e)
#pragma warning restore CA1031
            {
                connection.Close($"a search has failed: {e}");
            }
            finally
            {
                running.Release();
                connection.RequestEnded();
            }
        }
    }

    /// <summary>Waits for room outside the semaphore, because otherwise a stalled client blocks all searches.</summary>
    private async Task<bool> TryBeginSearchAsync()
    {
        while (!connection.IsClosed && !closed.IsCancellationRequested)
        {
            await running.WaitAsync().ConfigureAwait(false);
            if (outbox.HasRoom(int.MaxValue))
            {
                return true;
            }
            running.Release();
            await outbox.WaitForRoomAsync(int.MaxValue).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return false;
    }
}
