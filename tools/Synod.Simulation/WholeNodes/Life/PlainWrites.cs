using System.Buffers;
using System.Text;
using Synod.Blobs.Metadata;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.Registers.Requests;
using Synod.Simulation.WholeNodes.Clients;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>Writes any value to the keys, the registers or the object store.</summary>
internal static class PlainWrites
{
    /// <summary>Several short chunks arrive together, so that they share a pack.</summary>
    private const int ChunkBytes = 200_000;

    /// <returns>Whether the write was acknowledged.</returns>
    public static async Task<bool> WriteAsync(StoreAt store, string key, byte[] value, TimeSpan timeToLive = default)
    {
        if (store.Registers is { } registers)
        {
            var end = new TaskCompletionSource<Answer?>();
            registers.Submit(new Set(key, SwapFunction.Set(value, timeToLive), end));
            return await NodeClients.AwaitAsync(store.Process, end.Task) is not null;
        }
        return store.Log is null
            ? await UploadAsync(store, StoreCalls.Bucket, key, value)
            : await CommandAsync(store, w => w.Put(new() { Key = Encoding.ASCII.GetBytes(key), Value = value }))
                is PutOutcome;
    }

    /// <summary>Runs a command of the keys. The result is null if it has failed.</summary>
    public static Task<Outcome?> CommandAsync(StoreAt keys, Action<CommandWriter> write)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(output);
        writer.Begin();
        write(writer);
        return CommandAsync(keys, output.WrittenSpan.ToArray());
    }

    public static Task<Outcome?> CommandAsync(StoreAt log, byte[] command)
    {
        var end = new TaskCompletionSource<Outcome?>();
        log.Log!.Submit(new Command(command, end));
        return NodeClients.AwaitAsync(log.Process, end.Task);
    }

    public static async Task<bool> UploadAsync(
        StoreAt store, Bucket bucket, string key, byte[] value, int chunkBytes = ChunkBytes) =>
        await NodeClients.AwaitAsync(store.Process, StoreCalls.TryAsync(async () =>
        {
            await store.Blobs!.Catalog.UpdateBucketAsync(bucket.Name, _ => bucket);
            using var upload = store.Blobs.NewUpload(bucket.KeyOf(key));
            for (var at = 0; at < value.Length; at += chunkBytes)
            {
                await upload.AddAsync(value.AsMemory(at, Math.Min(chunkBytes, value.Length - at)));
            }
            var version = new ObjectVersion(ObjectVersion.NullId, store.Process.Life.Context.Machine.Time.GetUtcNow())
            {
                ETag = key,
                Extents = [new(upload.Blob, value.Length)],
            };
            await upload.CommitAsync(record => record.With(version));
            return new Answer(0);
        })) is not null;

    private sealed class Command(byte[] command, TaskCompletionSource<Outcome?> end) : CommandRequest(command)
    {
        public override void Applied(Outcome outcome, IStateMachine state) => end.SetResult(outcome);

        public override void Fail(Failure failure) => end.SetResult(null);
    }

    private sealed class Set(string key, byte[] change, TaskCompletionSource<Answer?> end)
        : ChangeRequest(Encoding.ASCII.GetBytes(key), change)
    {
        public override void Done(ReadOnlyMemory<byte> outcome) => end.SetResult(new Answer(0));

        public override void Fail(RegisterFailure failure) => end.SetResult(null);
    }
}
