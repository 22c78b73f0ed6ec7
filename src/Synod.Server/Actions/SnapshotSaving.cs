using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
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
    /// <param name="endpoints">The servers; the first one sends the snapshot.</param>
    /// <param name="timeout">The time limit for one request to one endpoint.</param>
    /// <param name="file">The path of the file.</param>
    /// <param name="force">Whether an existing file may be replaced.</param>
    /// <param name="syncDirectory">Syncs a directory, which makes the names of its files durable.</param>
    /// <param name="output">Receives a line about the saved snapshot.</param>
    /// <param name="error">Receives failures and warnings.</param>
    /// <param name="credentials">The certificates and the login; null for none.</param>
    /// <param name="cancellation">Aborts, and deletes the incomplete file.</param>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(
        IReadOnlyList<Uri> endpoints, TimeSpan timeout, string file, bool force, Action<string> syncDirectory,
        TextWriter output, TextWriter error, ClientCredentials? credentials, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(syncDirectory);
        ArgumentNullException.ThrowIfNull(output);
        ArgumentNullException.ThrowIfNull(error);
        await new EndpointCheck(endpoints, timeout, credentials ?? ClientCredentials.None).CompareAsync(cancellation)
            .ConfigureAwait(false);
        try
        {
            using var client = new EtcdClient(endpoints, timeout, credentials: credentials);
            string? doubt = null;
            var (length, revision) = await SavedFile.WriteAsync(file, force, syncDirectory, async stream =>
            {
                doubt = await FindDoubtAsync(endpoints[0], timeout, credentials, cancellation).ConfigureAwait(false);
                return await WriteAsync(client, stream, cancellation).ConfigureAwait(false);
            }).ConfigureAwait(false);
            await output.WriteLineAsync(string.Create(
                CultureInfo.InvariantCulture, $"Snapshot saved at {file}: revision {revision}, {length} bytes"))
                .ConfigureAwait(false);
            if (doubt is not null)
            {
                await error.WriteLineAsync(
                    "synod: warning: the snapshot can lack acknowledged writes, because its member could not confirm "
                    + $"its state with a quorum ({doubt}). If the cluster is lost, save a snapshot of each remaining "
                    + "member, and restore the one with the highest revision.").ConfigureAwait(false);
            }
            if (await client.ReadPageAsync(endpoints[0], "/state?quick", OtherStores, cancellation)
                .ConfigureAwait(false)
                is { Length: > 0 } others)
            {
                await error.WriteLineAsync(
                    $"synod: warning: the snapshot lacks these stores of the cluster: {others}. synod backup saves all")
                    .ConfigureAwait(false);
            }
            return ExitCode.Ok;
        }
        catch (Exception e) when (
            e is EtcdException or IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            var reason = e is OperationCanceledException ? "interrupted" : FailureText.Of(e);
            await error.WriteLineAsync($"synod: no snapshot was saved: {reason}").ConfigureAwait(false);
            return ExitCode.Failed;
        }
    }

    /// <summary>After a linearizable read, the member has every write that was acknowledged before it.</summary>
    /// <returns>
    /// Why the read has failed, or null. The last member of a lost cluster must still save its state.
    /// </returns>
    private static async Task<string?> FindDoubtAsync(
        Uri endpoint, TimeSpan timeout, ClientCredentials? credentials, CancellationToken cancellation)
    {
        using var client = new EtcdClient(
            [endpoint], timeout < QuorumTimeoutMax ? timeout : QuorumTimeoutMax, credentials: credentials);
        try
        {
            await client.RangeAsync(new RangeRequest { Key = ByteString.CopyFrom(0), CountOnly = true }, cancellation)
                .ConfigureAwait(false);
            return null;
        }
        catch (EtcdException e)
        {
            return e.Message;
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
