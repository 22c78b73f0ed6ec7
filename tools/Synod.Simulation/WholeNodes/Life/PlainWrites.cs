using System.Buffers;
using System.Text;
using Synod.Blobs.Metadata;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.Registers.Requests;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Host;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>Writes any value to the keys, the registers or the object store.</summary>
internal static class PlainWrites
{
    /// <returns>Whether the write was acknowledged.</returns>
    public static async Task<bool> WriteAsync(
        HostedStore store, string key, byte[] value, TimeSpan timeToLive = default)
    {
        var end = new TaskCompletionSource<Answer?>();
        switch (store)
        {
            case LogStore log:
                log.Node.Submit(new Put(PutOf(key, value), end));
                break;
            case RegisterStore registers and not ObjectStore:
                registers.Node.Submit(new Set(key, SwapFunction.Set(value, timeToLive), end));
                break;
        }
        var answer = store is ObjectStore objects
            ? StoreCalls.TryAsync(() => UploadAsync(objects, key, value))
            : end.Task;
        return await NodeClients.AwaitAsync(store.Process, answer) is not null;
    }

    private static byte[] PutOf(string key, byte[] value)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(output);
        writer.Begin();
        writer.Put(new PutOperation { Key = Encoding.ASCII.GetBytes(key), Value = value });
        return output.WrittenSpan.ToArray();
    }

    private static async Task<Answer> UploadAsync(ObjectStore store, string key, byte[] value)
    {
        await store.Blobs.Catalog.UpdateBucketAsync(StoreCalls.Bucket.Name, static _ => StoreCalls.Bucket);
        using var upload = store.Blobs.NewUpload(StoreCalls.Bucket.KeyOf(key));
        await upload.AddAsync(value);
        var version = new ObjectVersion(ObjectVersion.NullId, DateTimeOffset.UnixEpoch)
        {
            ETag = key,
            Extents = [new(upload.Blob, value.Length)],
        };
        await upload.CommitAsync(record => record.With(version));
        return new Answer(0);
    }

    private sealed class Put(byte[] command, TaskCompletionSource<Answer?> end) : CommandRequest(command)
    {
        public override void Applied(Outcome outcome, IStateMachine state) =>
            end.SetResult(outcome is KeyValue.Outcomes.PutOutcome ? new Answer(0) : null);

        public override void Fail(Failure failure) => end.SetResult(null);
    }

    private sealed class Set(string key, byte[] change, TaskCompletionSource<Answer?> end)
        : ChangeRequest(Encoding.ASCII.GetBytes(key), change)
    {
        public override void Done(ReadOnlyMemory<byte> outcome) => end.SetResult(new Answer(0));

        public override void Fail(RegisterFailure failure) => end.SetResult(null);
    }
}
