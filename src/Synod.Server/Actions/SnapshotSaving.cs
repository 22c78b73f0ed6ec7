using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Server.Actions;

/// <summary>
/// The command <c>synod snapshot save</c>. The file appears under its name only when it is complete and durable.
/// </summary>
internal static class SnapshotSaving
{
    private static readonly TimeSpan QuorumTimeoutMax = TimeSpan.FromSeconds(10);

    /// <summary>Saves a snapshot of one node to a file.</summary>
    /// <param name="endpoints">The servers; the first one with a majority sends the snapshot.</param>
    /// <param name="timeout">The time limit for one request to one endpoint.</param>
    /// <param name="file">The path of the file.</param>
    /// <param name="force">Whether an existing file may be replaced.</param>
    /// <param name="withoutMajority">Whether the first server sends its state, even if that is old.</param>
    /// <param name="syncDirectory">Syncs a directory, which makes the names of its files durable.</param>
    /// <param name="output">Receives a line about the saved snapshot.</param>
    /// <param name="error">Receives failures and warnings.</param>
    /// <param name="credentials">The certificates and the login; null for none.</param>
    /// <param name="cancellation">Aborts, and deletes the incomplete file.</param>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(
        IReadOnlyList<Uri> endpoints, TimeSpan timeout, string file, bool force, bool withoutMajority,
        Action<string> syncDirectory, TextWriter output, TextWriter error, ClientCredentials? credentials,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(syncDirectory);
        ArgumentNullException.ThrowIfNull(output);
        ArgumentNullException.ThrowIfNull(error);
        await new EndpointCheck(endpoints, timeout, credentials ?? ClientCredentials.None).CompareAsync(cancellation)
            .ConfigureAwait(false);
        try
        {
            // The file comes first, so that a wrong path is reported without a wait for the cluster.
            var source = endpoints[0];
            var (length, revision) = await SavedFile.WriteAsync(file, force, syncDirectory, async stream =>
            {
                if (!withoutMajority)
                {
                    source = await FindCurrentAsync(endpoints, timeout, credentials, cancellation)
                        .ConfigureAwait(false);
                }
                using var sender = new EtcdClient([source], timeout, credentials: credentials);
                return await WriteAsync(sender, stream, cancellation).ConfigureAwait(false);
            }).ConfigureAwait(false);
            using var client = new EtcdClient([source], timeout, credentials: credentials);
            // etcd 3.4 sends no revision.
            var known = revision == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"revision {revision}, ");
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"Snapshot saved at {file}: {known}{length} bytes"));
            if (await client.ReadPageAsync(source, "/state?quick", OtherStores, cancellation)
                .ConfigureAwait(false)
                is { Length: > 0 } others)
            {
                error.WriteLine(
                    $"synod: warning: the snapshot lacks these stores of the cluster: {others}. synod backup saves all");
            }
            return ExitCode.Ok;
        }
        catch (Exception e) when (
            e is EtcdException or IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            var reason = e is OperationCanceledException ? "interrupted" : FailureText.Of(e);
            error.WriteLine($"synod: no snapshot was saved: {reason}");
            return ExitCode.Failed;
        }
    }

    /// <summary>The first server that has every acknowledged write.</summary>
    /// <exception cref="IOException">No server has proved that.</exception>
    private static async Task<Uri> FindCurrentAsync(
        IReadOnlyList<Uri> endpoints, TimeSpan timeout, ClientCredentials? credentials, CancellationToken cancellation)
    {
        EtcdException? first = null;
        foreach (var endpoint in endpoints)
        {
            using var client = new EtcdClient(
                [endpoint], timeout < QuorumTimeoutMax ? timeout : QuorumTimeoutMax, credentials: credentials);
            try
            {
                await ReadLinearizablyAsync(client, cancellation).ConfigureAwait(false);
                return endpoint;
            }
            catch (EtcdException e) when (e.Status is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                first ??= e;
            }
        }
        throw new IOException(
            $"no member has confirmed its state with a majority ({FailureText.Of(first!)}). If the majority is lost "
            + "for good, save each remaining member with --without-majority, and restore the highest revision");
    }

    /// <summary>A user who may only take backups reads no key. etcd 3.4 reads only keys linearizably.</summary>
    private static async Task ReadLinearizablyAsync(EtcdClient client, CancellationToken cancellation)
    {
        try
        {
            await client.RangeAsync(new RangeRequest { Key = ByteString.CopyFrom(0), CountOnly = true }, cancellation)
                .ConfigureAwait(false);
        }
        catch (EtcdException e) when (e.Status == StatusCode.PermissionDenied)
        {
            await client.CallAnyAsync(
                (invoker, o) => new Cluster.ClusterClient(invoker).MemberListAsync(new() { Linearizable = true }, o),
                isChange: false, cancellation).ConfigureAwait(false);
        }
    }

    private static string OtherStores(JsonElement state) => string.Join(
        ", ",
        state.GetProperty("stores").EnumerateArray().Skip(1).Select(store => store.GetProperty("name").GetString()));

    private static async Task<(long Length, long Revision)> WriteAsync(
        EtcdClient client, FileStream stream, CancellationToken cancellation)
    {
        var revision = 0L;
        await foreach (var piece in client.SnapshotAsync(cancellation).ConfigureAwait(false))
        {
            await stream.WriteAsync(piece.Blob.Memory, cancellation).ConfigureAwait(false);
            revision = piece.Header?.Revision ?? revision;
        }
        return (stream.Position, revision);
    }
}
