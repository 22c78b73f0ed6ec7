using System.Globalization;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Registers;
using Synod.Registers.Expiry;
using Synod.Registers.Requests;

namespace Synod.Node.Stores.Registers;

/// <summary>
/// The part of a backup for the registers of Redis clients. Each register is one linearizable read, which is repeated
/// if a transaction uses it meanwhile.
/// </summary>
internal static class RegisterPart
{
    private const int KeysPerScan = 1024;

    /// <summary>A value can have 1 MiB, so this bounds the memory.</summary>
    private const int ReadsInFlightMax = 32;

    /// <returns>What the part holds.</returns>
    public static async Task<string> SaveAsync(
        RegisterNode node, ArchiveWriter archive, TimeProvider time, ExpiryDates dates)
    {
        var records = new RegisterRecords(archive);
        var (count, replaced) = (0L, 0L);
        using (var whole = new WholeTransactions(node, time))
        {
            await whole.BeginAsync(archive.Cancellation);
            for (ReadOnlyMemory<byte>? next = ReadOnlyMemory<byte>.Empty; next is { } from;)
            {
                (var keys, next) = await CallAsync<Page>(end => new Scan(from, end));
                count += await AddAsync(keys);
                await ReplaceAsync(whole.ContinueAsync(archive.Cancellation));
            }
            while (await ReplaceAsync(whole.FinishAsync(archive.Cancellation)))
            {
                // The condition saves the keys.
            }
        }
        await records.FinishAsync(node);
        return string.Create(CultureInfo.InvariantCulture, $"keys: {count}")
            + (replaced == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $", read again: {replaced}"));

        async Task<long> AddAsync(IReadOnlyList<ReadOnlyMemory<byte>> keys)
        {
            var before = records.Count;
            foreach (var batch in keys.Chunk(ReadsInFlightMax))
            {
                var reads = batch.Select(key => CallAsync<RegisterView>(end => new Read(key, end)));
                var states = await Task.WhenAll(reads);
                var date = dates.DateOf(TimeSpan.Zero); // An earlier one would shorten the times that remain.
                foreach (var (key, state) in batch.Zip(states))
                {
                    await records.AddAsync(key, state, date);
                }
            }
            return records.Count - before;
        }

        async Task<bool> ReplaceAsync(Task<IReadOnlyList<ReadOnlyMemory<byte>>> report)
        {
            var keys = await report;
            foreach (var page in keys.Chunk(KeysPerScan))
            {
                await records.ReplaceAsync(page);
                await AddAsync(page);
            }
            replaced += keys.Count;
            return keys.Count > 0;
        }

        Task<T> CallAsync<T>(Func<TaskCompletionSource<T>, RegisterRequest> create) => archive.RetryAsync(
            () =>
            {
                var end = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
                node.Submit(create(end));
                return end.Task;
            },
            static e => e is StoreBusyException);
    }

    public static Exception ErrorOf(RegisterFailure failure) => failure switch
    {
        RegisterFailure.NoQuorum or RegisterFailure.Unknown => new StoreBusyException("no majority of members answers"),
        RegisterFailure.TooManyRequests => new StoreBusyException("too many requests wait"),
        RegisterFailure.NotServing => new BackupException("this member does not vote in it. Ask a voter"),
        _ => new BackupException($"a read has failed ({failure})"),
    };

    private sealed record Page(IReadOnlyList<ReadOnlyMemory<byte>> Keys, ReadOnlyMemory<byte>? Next);

    private sealed class Scan(ReadOnlyMemory<byte> from, TaskCompletionSource<Page> end)
        : ScanRequest(default, from, KeysPerScan)
    {
        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next) =>
            end.SetResult(new Page([.. keys], next));

        public override void Fail(RegisterFailure failure) => end.SetException(ErrorOf(failure));
    }

    private sealed class Read(ReadOnlyMemory<byte> key, TaskCompletionSource<RegisterView> end) : ReadRequest(key)
    {
        public override void Done(in RegisterView state) => end.SetResult(state);

        public override void Fail(RegisterFailure failure) => end.SetException(ErrorOf(failure));
    }
}
