using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Snapshots;
using Synod.Node.Backup;
using Synod.Node.Stores.Logs;
using Synod.Protocol.Etcd;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Undo.Files;
using static System.FormattableString;
using Pair = Synod.Protocol.Etcd.KeyValue;

namespace Synod.Server.Undo.Parts;

/// <summary>Keys of etcd clients. The condition of a write is the mod revision, which is 0 for a missing key.</summary>
internal sealed class KeyPart(KeySelection keys, Target target) : Part("etcd", $"etcd {keys}", target)
{
    private const int TransactionBytesMax = 512 << 10;

    private EtcdClient? _client;

    public override void Read(StoreName store, ArchiveReader archive)
    {
        if (store != StoreName.Keys)
        {
            return;
        }
        IStateMachine empty = new OrderedStore();
        if (empty.BuildFromSnapshot(LogPart.ReadLabel(archive, skipped: 0).FormatVersion) is null)
        {
            throw new BackupException("the keys in the backup need a newer version of Synod");
        }
        var slices = LogPart.SlicesOf(archive);
        var slice = new ByteWriter();
        for (var hasMore = true; hasMore; slice.Clear())
        {
            hasMore = slices.WriteSlice(slice, int.MaxValue);
            archive.Require(SliceVersions.TryRead(slice.Memory, Add));
        }
    }

    /// <summary>Takes the history of the cluster as the source, and returns its description.</summary>
    public async Task<string> ReadAsync(long revision)
    {
        try
        {
            await foreach (var pair in PairsAsync(revision).ConfigureAwait(false))
            {
                Add(new SliceVersion(pair.Key.Memory, IsDeleted: false, pair.Lease, pair.Value.Memory));
            }
            return Invariant($"revision {revision}");
        }
        catch (EtcdException e) when (e.Status == StatusCode.OutOfRange)
        {
            throw new UserErrorException(
                Invariant($"the history lacks the revision {revision}; name another one, or a backup ({e.Message})"),
                ExitCode.Failed);
        }
    }

    public override async Task ListAsync(SortedEntries present)
    {
        await foreach (var pair in PairsAsync(revision: 0).ConfigureAwait(false))
        {
            var name = pair.Key.ToByteArray();
            present.Add(pair.Lease != 0
                ? Entry.Skipped(name, Verdict.Leased)
                : new Entry(name, DigestOf(pair.Value.Span), BitConverter.GetBytes(pair.ModRevision)));
        }
    }

    public override async Task<Outcome[]> WriteAsync(List<Step> steps)
    {
        // A key stands in the comparison and in the operation.
        var transactions = Batches.Of(
            steps, CommandLimits.Default.TransactionOperationsMax, TransactionBytesMax,
            static step => step.Bytes + step.Name.Length);
        var outcomes = await Task.WhenAll(transactions.Select(CommitAsync)).ConfigureAwait(false);
        return [.. outcomes.SelectMany(static each => each)];
    }

    public override ValueTask DisposeAsync()
    {
        _client?.Dispose();
        return base.DisposeAsync();
    }

    private static byte[] DigestOf(ReadOnlySpan<byte> value) => SHA256.HashData(value);

    private static TxnRequest TransactionOf(List<Step> steps)
    {
        var transaction = new TxnRequest();
        foreach (var step in steps)
        {
            var key = UnsafeByteOperations.UnsafeWrap(step.Name);
            transaction.Compare.Add(new Compare
            {
                Key = key,
                Target = Compare.Types.CompareTarget.Mod,
                ModRevision = step.Present is { } present ? BitConverter.ToInt64(present.Data) : 0,
            });
            transaction.Success.Add(step.Saved is { } saved
                ? new RequestOp { RequestPut = new() { Key = key, Value = ByteString.CopyFrom(saved.Data) } }
                : new RequestOp { RequestDeleteRange = new() { Key = key } });
        }
        return transaction;
    }

    private void Add(SliceVersion version)
    {
        if (keys.Includes(version.Key.Span))
        {
            var name = version.Key.ToArray();
            Saved.Add(version switch
            {
                { IsDeleted: true } => Entry.Removal(name),
                { Lease: not 0 } => Entry.Skipped(name, Verdict.Leased),
                { Value: { } value } => new Entry(name, DigestOf(value.Span), value.ToArray()),
                _ => Entry.Skipped(name, Verdict.Lost),
            });
        }
    }

    private async IAsyncEnumerable<Pair> PairsAsync(long revision)
    {
        if (_client is null)
        {
            var check = Target.NewCheck();
            await check.CompareAsync(Target.Cancellation).ConfigureAwait(false);
            _client = new EtcdClient(Target.Urls, Target.Timeout, credentials: Target.Credentials)
            {
                Admit = endpoint => check.AdmitAsync(endpoint, Target.Cancellation),
            };
        }
        var range = new RangeRequest { Key = keys.Range.Key, RangeEnd = keys.Range.RangeEnd, Revision = revision };
        await foreach (var page in RangePages.ReadAsync(_client, range, Target.Cancellation).ConfigureAwait(false))
        {
            foreach (var pair in page.Kvs)
            {
                yield return pair;
            }
        }
    }

    /// <summary>One conflict fails a whole transaction, and so does a lower limit. Its halves follow.</summary>
    private async Task<Outcome[]> CommitAsync(List<Step> steps)
    {
        var outcome = await Target.WriteAsync(() => TryCommitAsync(TransactionOf(steps))).ConfigureAwait(false);
        if (outcome == Outcome.Done || steps.Count == 1)
        {
            return [.. steps.Select(_ => outcome)];
        }
        var half = steps.Count / 2;
        var halves = await Task.WhenAll(CommitAsync(steps[..half]), CommitAsync(steps[half..])).ConfigureAwait(false);
        return [.. halves[0], .. halves[1]];
    }

    private async Task<Outcome> TryCommitAsync(TxnRequest transaction)
    {
        try
        {
            var answer = await _client!.CallAnyAsync(
                (invoker, options) => new KV.KVClient(invoker).TxnAsync(transaction, options), isChange: true,
                Target.Cancellation).ConfigureAwait(false);
            return answer.Succeeded ? Outcome.Done : Outcome.Conflict;
        }
        catch (EtcdException e) when (e.Status == StatusCode.InvalidArgument)
        {
            return Outcome.Refused(e.Message);
        }
    }
}
