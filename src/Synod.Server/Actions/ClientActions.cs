using Google.Protobuf;
using Grpc.Core;
using Synod.Client;
using Synod.Client.Etcd;
using Synod.Node.Checkup;
using Synod.Protocol.Etcd;
using Synod.Server.CommandLine;
using Synod.Server.Setup;
using Synod.Server.Trust;
using Synod.Server.Usage;

namespace Synod.Server.Actions;

/// <summary>
/// The commands <c>synod put|get|del|watch|status|check</c>. Each returns an <see cref="ExitCode"/> and writes data to
/// the output and one line per failure to the error writer.
/// </summary>
/// <param name="endpoints">The servers, in order of preference.</param>
/// <param name="timeout">The time limit for one request to one endpoint.</param>
/// <param name="output">Receives data.</param>
/// <param name="error">Receives failures.</param>
internal sealed class ClientActions(IReadOnlyList<Uri> endpoints, TimeSpan timeout, TextWriter output, TextWriter error)
{
    /// <summary>The certificates and the login.</summary>
    public ClientCredentials Credentials { get; init; } = ClientCredentials.None;

    /// <summary>Finds the operator's folder, if the command has its profile.</summary>
    public Func<ClusterFolder?> FindFolder { get; init; } = static () => null;

    public TrustCall Trust => new(endpoints, timeout, Credentials, Check);

    private EndpointCheck Check => field ??= new(endpoints, timeout, Credentials);

    /// <summary>Writes one key.</summary>
    public Task<int> PutAsync(string key, StoredValue value, CancellationToken cancellation) =>
        ChangeAsync(async client =>
        {
            var request = KeyTransaction.PutOf(key, value, lease: 0);
            var answer = await client.PutAsync(request, cancellation).ConfigureAwait(false);
            output.WriteLine($"OK, revision {answer.Header?.Revision}");
        }, cancellation);

    /// <summary>Deletes one key, or all keys with a prefix.</summary>
    public Task<int> DeleteAsync(string key, bool prefix, CancellationToken cancellation) =>
        ChangeAsync(async client =>
        {
            var range = prefix ? KeyRange.Prefix(key) : KeyRange.One(key);
            var request = new DeleteRangeRequest { Key = range.Key, RangeEnd = range.RangeEnd };
            var answer = await client.DeleteRangeAsync(request, cancellation).ConfigureAwait(false);
            await PrintDeletedAsync(answer.Deleted, answer.Header).ConfigureAwait(false);
        }, cancellation);

    /// <summary>Deletes the keys with a prefix page by page. It prints their number also after a failure.</summary>
    public Task<int> DeleteInPartsAsync(string prefix, CancellationToken cancellation) =>
        ChangeAsync(async client =>
        {
            var (range, deleted, last) = (KeyRange.Prefix(prefix), 0L, default(ResponseHeader));
            var pages = RangePages.ReadAsync(
                page => client.RangeAsync(new(page) { Revision = 0 }, cancellation), // History can be compacted.
                new RangeRequest { Key = range.Key, RangeEnd = range.RangeEnd, KeysOnly = true });
            try
            {
                await foreach (var page in pages.ConfigureAwait(false))
                {
                    last = page.Header;
                    await DeletePartAsync([.. page.Kvs.Select(static each => each.Key)]).ConfigureAwait(false);
                }
            }
            catch (EtcdException) when (deleted > 0)
            {
                error.WriteLine("synod: keys can remain; repeat the command for them");
                throw;
            }
            finally
            {
                await (last is null ? Task.CompletedTask : PrintDeletedAsync(deleted, last)).ConfigureAwait(false);
            }

            async Task DeletePartAsync(ByteString[] keys)
            {
                if (keys.Length == 0)
                {
                    return;
                }
                try
                {
                    var end = keys.Length == 1 ? ByteString.Empty : ByteString.CopyFrom([.. keys[^1].Span, 0]);
                    var answer = await client.DeleteRangeAsync(new() { Key = keys[0], RangeEnd = end }, cancellation)
                        .ConfigureAwait(false);
                    (deleted, last) = (deleted + answer.Deleted, answer.Header);
                }
                catch (EtcdException refusal) when (
                    keys.Length > 1 && refusal.Status is StatusCode.InvalidArgument or StatusCode.ResourceExhausted)
                {
                    // Long keys can exceed the limit for the work of a write, or for the size of a request.
                    await DeletePartAsync(keys[..(keys.Length / 2)]).ConfigureAwait(false);
                    await DeletePartAsync(keys[(keys.Length / 2)..]).ConfigureAwait(false);
                }
            }
        }, cancellation);

    private Task PrintDeletedAsync(long count, ResponseHeader? header) =>
        output.WriteLineAsync($"{count} {(count == 1 ? "key" : "keys")} deleted, revision {header?.Revision}");

    /// <summary>Prints keys and values.</summary>
    public Task<int> GetAsync(GetOptions options, CancellationToken cancellation) =>
        ReadAsync(async client =>
        {
            var range = options.Prefix ? KeyRange.Prefix(options.Key) : KeyRange.One(options.Key);
            var request = new RangeRequest
            {
                Key = range.Key,
                RangeEnd = range.RangeEnd,
                Revision = options.Revision,
                Limit = options.Limit,
                KeysOnly = options.KeysOnly,
                Serializable = options.Serializable,
            };
            if (options.Json)
            {
                var whole = await client.RangeAsync(request, cancellation).ConfigureAwait(false);
                output.WriteLine(JsonText.Of(whole));
                return;
            }
            if (options.Raw)
            {
                var found = await client.RangeAsync(request, cancellation).ConfigureAwait(false);
                var pair = found.Kvs.SingleOrDefault()
                    ?? throw new UserErrorException($"there is no key {options.Key}", ExitCode.Failed);
                StandardStreams.Write(output, pair.Value.Span);
                return;
            }
            long count = -1;
            var more = false;
            await foreach (var page in RangePages.ReadAsync(client, request, cancellation).ConfigureAwait(false))
            {
                count = count < 0 ? page.Count : count;
                more = page.More;
                Print(page, options.KeysOnly);
            }
            if (more)
            {
                error.WriteLine($"synod: {count} keys in total; --limit omitted some");
            }
        }, cancellation);

    private void Print(RangeResponse page, bool keysOnly)
    {
        foreach (var pair in page.Kvs)
        {
            StandardStreams.WriteLine(output, pair.Key.Span);
            if (!keysOnly)
            {
                StandardStreams.WriteLine(output, pair.Value.Span);
            }
        }
    }

    /// <summary>Prints changes until it is cancelled; cancellation is a success.</summary>
    public Task<int> WatchAsync(string key, bool prefix, long revision, bool json, CancellationToken cancellation) =>
        ReadAsync(async client =>
        {
            var range = prefix ? KeyRange.Prefix(key) : KeyRange.One(key);
            var create = new WatchCreateRequest
            {
                Key = range.Key,
                RangeEnd = range.RangeEnd,
                StartRevision = revision,
            };
            client.Admit = endpoint => Check.AdmitWatchAsync(endpoint, cancellation);
            try
            {
                await foreach (var answer in client.WatchAsync(create, cancellation).ConfigureAwait(false))
                {
                    ThrowIfCanceled(answer);
                    foreach (var change in answer.Events)
                    {
                        Print(change, json);
                    }
                    await output.FlushAsync(CancellationToken.None).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
            }
        }, cancellation);

    /// <summary>Prints the status of all members. Fails if a member or an endpoint does not answer.</summary>
    public Task<int> StatusAsync(bool json, CancellationToken cancellation) =>
        new StatusTable(endpoints, timeout, Credentials, output, error) { Folder = FindFolder() }
            .PrintAsync(json, cancellation);

    /// <summary>Prints what would hurt later. Fails if there is such a finding, or no member answers.</summary>
    public Task<int> CheckAsync(bool json, IReadOnlyCollection<string> ignored, CancellationToken cancellation) =>
        CheckAsync(json, ignored, [], cancellation);

    /// <summary>The same, with findings of this machine.</summary>
    public async Task<int> CheckAsync(
        bool json, IReadOnlyCollection<string> ignored, IReadOnlyList<Finding> local, CancellationToken cancellation)
    {
        try
        {
            var list = new CheckList(endpoints, timeout, Credentials, output, error)
            {
                Local = local,
                Folder = FindFolder(),
            };
            return await list.PrintAsync(json, ignored, cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            error.WriteLine("synod: interrupted");
            return ExitCode.Failed;
        }
    }

    /// <summary>Runs one of the commands <c>synod member</c>.</summary>
    public Task<int> MemberAsync(Func<MemberActions, Task> action, bool isChange, CancellationToken cancellation) =>
        GuardedAsync(client => action(new MemberActions(client, Check, output, cancellation)), isChange, cancellation);

    public Task<int> DrainAsync(string member, bool isUndo, CancellationToken cancellation) => MemberAsync(
        members => members.DrainAsync(member, isUndo, new DrainCall(endpoints, timeout, Credentials, Check)),
        isChange: true, cancellation);

    /// <summary>Runs the calls of <c>synod usage</c>, and reports their failure.</summary>
    public Task<int> UsageAsync(Func<UsageCall, Task> action, CancellationToken cancellation) =>
        ReadAsync(_ => action(new UsageCall(endpoints, timeout, Credentials, Check)), cancellation);

    /// <summary>Runs the calls of a further command, and reports their failure.</summary>
    public Task<int> RunAsync(Func<ClusterCalls, Task> action, bool isChange, CancellationToken cancellation) =>
        GuardedAsync(
            client => action(new ClusterCalls(client, timeout, Credentials, Check, cancellation)),
            isChange, cancellation);

    private static void ThrowIfCanceled(WatchResponse answer)
    {
        if (!answer.Canceled)
        {
            return;
        }
        var reason = answer.CompactRevision > 0
            ? $"revisions before {answer.CompactRevision} were compacted; watch with --rev {answer.CompactRevision}"
            : answer.CancelReason;
        throw new EtcdException(StatusCode.Cancelled, RequestOutcome.NotDone, "the server ended the watch: " + reason);
    }

    private void Print(Event change, bool json)
    {
        if (json)
        {
            output.WriteLine(JsonText.Of(change));
            return;
        }
        var isPut = change.Type == Event.Types.EventType.Put;
        output.WriteLine(isPut ? "PUT" : "DELETE");
        StandardStreams.WriteLine(output, change.Kv.Key.Span);
        if (isPut)
        {
            StandardStreams.WriteLine(output, change.Kv.Value.Span);
        }
    }

    private Task<int> ReadAsync(Func<EtcdClient, Task> action, CancellationToken cancellation) =>
        GuardedAsync(action, isChange: false, cancellation);

    private Task<int> ChangeAsync(Func<EtcdClient, Task> action, CancellationToken cancellation) =>
        GuardedAsync(action, isChange: true, cancellation);

    private async Task<int> GuardedAsync(Func<EtcdClient, Task> action, bool isChange, CancellationToken cancellation)
    {
        await Check.CompareAsync(cancellation).ConfigureAwait(false);
        using var client = new EtcdClient(endpoints, timeout, credentials: Credentials)
        {
            Admit = endpoint => Check.AdmitAsync(endpoint, cancellation),
        };
        try
        {
            await action(client).ConfigureAwait(false);
            return ExitCode.Ok;
        }
        catch (EtcdException exception)
        {
            var unknown = isChange && exception.Outcome == RequestOutcome.Unknown;
            // A member that knows no leader replies only after most callers have timed out. Its reply with the reason
            // comes too late.
            var advice = exception.Status == StatusCode.DeadlineExceeded
                ? "; synod status shows which members run and which one is the leader" : "";
            var prefix = unknown ? "unknown whether it was done: " : "";
            error.WriteLine($"synod: {prefix}{FailureText.Of(exception)}{advice}");
            return unknown ? ExitCode.Unknown : ExitCode.Failed;
        }
        catch (OperationCanceledException)
        {
            var warning = isChange ? "; a change that was sent can still take effect" : "";
            error.WriteLine($"synod: interrupted{warning}");
            return isChange ? ExitCode.Unknown : ExitCode.Failed;
        }
    }
}
