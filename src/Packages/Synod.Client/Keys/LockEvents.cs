using Google.Protobuf;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Client.Keys;

/// <summary>
/// Removes the events of locks from one watch. A deletion does not name the lease of its key, so this class remembers
/// the present locks. It reads those that are older than the watch once, when a deletion looks like that of a lock.
/// </summary>
internal sealed class LockEvents(Requests requests, KeyRange range)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly HashSet<ByteString> _locks = [];
    private bool _knowsOlderLocks;

    /// <summary>The revision whose locks the store could not tell, because it was compacted.</summary>
    private long _compacted = -1;

    /// <exception cref="SynodException">A server refused to read the range.</exception>
    public async ValueTask<IReadOnlyList<Event>> WithoutLocksAsync(
        IReadOnlyList<Event> events, CancellationToken cancellation)
    {
        List<Event> kept = [];
        foreach (var change in events)
        {
            var key = change.Kv.Key;
            if (change.Type == Event.Types.EventType.Delete)
            {
                if (!_knowsOlderLocks && !_locks.Contains(key) && LockKeys.MayBeLock(key))
                {
                    await ReadLocksAsync(change.Kv.ModRevision - 1, cancellation).ConfigureAwait(false);
                }
                if (_locks.Remove(key))
                {
                    continue;
                }
            }
            else if (LockKeys.IsLock(change.Kv))
            {
                _locks.Add(key);
                continue;
            }
            else
            {
                _locks.Remove(key);
            }
            kept.Add(change);
        }
        return kept;
    }

    /// <summary>Like the watch itself, this outlasts any failure of the servers.</summary>
    private async Task ReadLocksAsync(long revision, CancellationToken cancellation)
    {
        while (!_knowsOlderLocks && revision != _compacted)
        {
            try
            {
                var request = new RangeRequest { Key = range.Key, RangeEnd = range.RangeEnd, Revision = revision };
                var found = await LockKeys.FindAsync(requests, request, cancellation).ConfigureAwait(false);
                _locks.UnionWith(found.Locks);
                _knowsOlderLocks = true;
            }
            catch (EtcdException e) when (e.Status == StatusCode.OutOfRange)
            {
                _compacted = revision; // The deletion is reported, because the key may have been data.
            }
            catch (EtcdException e) when (e.IsServerFailure)
            {
                await Task.Delay(RetryDelay, cancellation).ConfigureAwait(false);
            }
            catch (EtcdException e)
            {
                throw requests.Translate(e);
            }
        }
    }
}
