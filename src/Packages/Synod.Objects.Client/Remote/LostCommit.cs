using System.Diagnostics;
using MessagePack;
using Synod.Objects.Client.Channels;

namespace Synod.Objects.Client.Remote;

/// <summary>Finds out whether a transaction was committed, after the connection was lost during its commit.</summary>
/// <param name="servers">The servers.</param>
/// <param name="timeout">How long to ask.</param>
/// <param name="id">The id of the transaction.</param>
/// <param name="write">One of its writes.</param>
internal sealed class LostCommit(ServerList servers, TimeSpan timeout, string id, ObjectWrite write)
{
    /// <summary>The question follows the commit within seconds, so there are few later transactions.</summary>
    private const int HistoryMax = 1000;

    /// <summary>Returns the number of the transaction; null if it was not committed, and never will be.</summary>
    /// <exception cref="ObjectStoreException">No server could say it in time.</exception>
    public async Task<ulong?> FindAsync()
    {
        for (var began = Stopwatch.GetTimestamp(); ;)
        {
            var connection = await servers.ConnectAsync(null, static _ => { }, CancellationToken.None)
                .ConfigureAwait(false);
            await using (connection.ConfigureAwait(false))
            {
                try
                {
                    return await HasChangedAsync(connection).ConfigureAwait(false)
                        ? await FindInHistoryAsync(connection).ConfigureAwait(false) : null;
                }
                catch (ConnectionLostException) when (Stopwatch.GetElapsedTime(began) < timeout)
                {
                    // The next turn asks another server.
                }
            }
        }
    }

    /// <summary>
    /// Whether the object has another record than the transaction has seen. The vote needs a lock that the transaction
    /// holds, so its answer comes after the end of the transaction.
    /// </summary>
    private async Task<bool> HasChangedAsync(ZeoConnection connection)
    {
        var question = new ZeoCommit(connection, new Changes([], [new(write.Oid, write.Seen)]), "");
        try
        {
            await question.VoteAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (ConflictException)
        {
            return true;
        }
        await question.AbortAsync(CancellationToken.None).ConfigureAwait(false);
        return false;
    }

    private async Task<ulong?> FindInHistoryAsync(ZeoConnection connection)
    {
        try
        {
            var (tid, isComplete) = await connection.CallAsync(
                new(), "history", 2,
                (ref MessagePackWriter writer) =>
                {
                    writer.WriteNumber(write.Oid);
                    writer.WriteInt64(HistoryMax);
                },
                FindTransaction, CancellationToken.None).ConfigureAwait(false);
            // A transaction that is taken for lost runs again, so this must not be a guess.
            return tid is not null || isComplete ? tid
                : throw new ObjectStoreException("The history of its objects is packed, or has grown too long.");
        }
        catch (ServerErrorException e) when (e.IsMissing)
        {
            return null;
        }
    }

    private (ulong? Tid, bool IsComplete) FindTransaction(ref MessagePackReader reader)
    {
        ulong? found = null;
        var count = reader.ReadArrayHeader();
        var isComplete = write.Seen == 0 && count < HistoryMax;
        for (var revisions = count; revisions > 0; revisions--)
        {
            var (tid, isFound) = (0UL, false);
            for (var entries = reader.ReadMapHeader(); entries > 0; entries--)
            {
                switch (reader.ReadString())
                {
                    case "tid":
                        tid = reader.ReadNumber();
                        break;
                    case ZeoCommit.IdName:
                        isFound = reader.ReadString() == id;
                        break;
                    default:
                        reader.Skip();
                        break;
                }
            }
            found = isFound ? tid : found;
            isComplete |= tid <= write.Seen;
        }
        return (found, isComplete);
    }
}
