using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Synod.Client.ZeroMq;

/// <summary>A key has a new value, or was deleted.</summary>
/// <param name="Revision">The revision at which it was so.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The value; null if the key was deleted.</param>
public sealed record KeyUpdate(long Revision, Frame Key, Frame? Value);

/// <summary>Follows all keys with a prefix, through any server that lives.</summary>
public static class SubtreeFollower
{
    /// <summary>
    /// Returns all keys with a prefix, and then their changes without end: none is missing and none comes twice. Only if
    /// the client was away for longer than the cluster keeps its history, several changes of a key become one.
    /// </summary>
    /// <param name="client">Reads the snapshots, and knows the servers.</param>
    /// <param name="prefix">The prefix.</param>
    /// <param name="cancellationToken">Ends the sequence.</param>
    /// <exception cref="RefusedException">No server has answered at the beginning, or one has refused.</exception>
    public static IAsyncEnumerable<KeyUpdate> FollowAsync(
        this ZeroMqClient client, Frame prefix, CancellationToken cancellationToken = default) =>
        ContinueAsync(client, prefix, new SubtreeCopy(), cancellationToken);

    /// <summary>Returns the changes after the revision of a copy.</summary>
    internal static async IAsyncEnumerable<KeyUpdate> ContinueAsync(
        ZeroMqClient client, Frame prefix, SubtreeCopy copy,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(client);
        List<KeyUpdate> changes = [];
        var servers = new Queue<string>(client.Servers);
        var silence = new SilenceLimit(ZeroMqClient.SilenceMax, servers.Count);
        var hasGap = copy.Revision == 0;
        while (true)
        {
            if (hasGap)
            {
                hasGap = !await TryReplaceAsync(client, prefix, copy, changes, cancellationToken).ConfigureAwait(false);
                foreach (var change in changes)
                {
                    yield return change;
                }
                changes.Clear();
                if (hasGap)
                {
                    continue;
                }
            }
            using (var connection = await SubscribeAsync(
                servers.Peek(), client.Login, copy.TopicOf(prefix), silence, cancellationToken).ConfigureAwait(false))
            {
                while (connection is not null && !hasGap
                    && await TakeNextAsync(connection, copy, changes, silence, cancellationToken).ConfigureAwait(false)
                        is { } effect)
                {
                    hasGap = effect == UpdateEffect.Gap;
                    foreach (var change in changes)
                    {
                        yield return change;
                    }
                    changes.Clear();
                }
            }
            servers.Enqueue(servers.Dequeue());
            await Task.Delay(ZeroMqClient.RetryDelay, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Takes a new snapshot. Returns false if no server answers, and the copy has an older one.</summary>
    private static async Task<bool> TryReplaceAsync(
        ZeroMqClient client, Frame prefix, SubtreeCopy copy, List<KeyUpdate> changes, CancellationToken cancelled)
    {
        try
        {
            // The origin comes first. If the cluster is replaced in between, the subscription is lost.
            var origin = (long)(await client.CallAsync("origin", [], cancelled).ConfigureAwait(false))[0];
            var (revision, keys) = await client.ListAsync(prefix, cancelled).ConfigureAwait(false);
            copy.Origin = origin;
            copy.Replace(revision, keys, changes);
            return true;
        }
        catch (RefusedException e) when (e.Reason == RefusedException.Timeout && copy.Revision > 0)
        {
            return false;
        }
    }

    private static async Task<ZeroMqConnection?> SubscribeAsync(
        string server, NetworkCredential? login, Frame topic, SilenceLimit silence, CancellationToken cancelled)
    {
        ZeroMqConnection? connection = null;
        try
        {
            connection = await ZeroMqConnection.OpenAsync(server, "SUB", login, silence.Max, cancelled)
                .ConfigureAwait(false);
            await connection.SendAsync([new Frame((byte[])[1, .. topic.Bytes.Span])], cancelled).ConfigureAwait(false);
            return connection;
        }
        catch (Exception e) when (IsLost(e, silence, cancelled))
        {
            connection?.Dispose();
            return null;
        }
    }

    /// <summary>Takes the next update. Returns null if the server is silent, although it should send heartbeats.</summary>
    private static async Task<UpdateEffect?> TakeNextAsync(
        ZeroMqConnection connection, SubtreeCopy copy, List<KeyUpdate> changes, SilenceLimit silence,
        CancellationToken cancelled)
    {
        try
        {
            connection.SilenceMax = silence.Max;
            var update = await connection.ReceiveAsync(cancelled).ConfigureAwait(false);
            silence.End();
            return update.IsCommand ? UpdateEffect.Known : copy.Take(update, changes);
        }
        catch (Exception e) when (IsLost(e, silence, cancelled))
        {
            return null;
        }
    }

    private static bool IsLost(Exception e, SilenceLimit silence, CancellationToken cancelled)
    {
        if (e is OperationCanceledException && !cancelled.IsCancellationRequested)
        {
            silence.Lengthen();
            return true;
        }
        return e is IOException or SocketException;
    }
}
