using System.IO.Pipelines;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Transfers;
using Synod.Blobs.Chunks;
using Synod.Engine.Requests;
using Synod.Hosting.Limits;
using Synod.KeyValue.Access;

namespace Synod.Api.S3.Tests;

/// <summary>Transfers whose clients stop, on a node that has memory for one chunk.</summary>
[Trait("Category", "Slow")]
public sealed class SlowTransferTests(RunningStore store) : IClassFixture<RunningStore>
{
    private const int Clients = 6;
    private const int Length = ChunkId.ContentBytesMax + 200_000;
    private const int FirstBytes = 150_000;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact]
    [Checklist("30")]
    public async Task Stopped_transfers_hold_no_chunk_and_continue_with_the_right_bytes()
    {
        var (spill, bucket) = (new SpillFile(store.DataDirectory, store.Log), await store.NewBucketAsync());
        var memory = MemoryWith(spill);
        await PutAsync(memory, $"/{bucket}/source", ContentOf(0));
        List<Func<Task>> continuations = [];
        for (var number = 1; number <= Clients; number++)
        {
            continuations.Add(await BeginUploadAsync(memory, $"/{bucket}/{number}", ContentOf(number)));
            continuations.Add(await BeginDownloadAsync(memory, $"/{bucket}/source", ContentOf(0)));
        }

        await PutAsync(memory, $"/{bucket}/quick", ContentOf(-1));
        Assert.Equal(ContentOf(-1), await GetAsync(memory, $"/{bucket}/quick"));
        Assert.InRange(spill.Bytes, (Clients - 1L) * ChunkId.ContentBytesMax / 2, 2L * Clients * Length);

        await Task.WhenAll(continuations.Select(static each => each())).WaitAsync(Patience);
        using var deadline = new CancellationTokenSource(Patience);
        while (memory.Chunks.Bytes > 0)
        {
            await Task.Delay(10, deadline.Token);
        }
        Assert.Equal((0, 0), (spill.Bytes, memory.Pieces.Bytes));
    }

    [Fact]
    [Checklist("30")]
    public async Task Without_a_disk_a_stopped_transfer_keeps_its_memory_and_continues()
    {
        var spill = new SpillFile(Path.Combine(store.DataDirectory, "missing"), store.Log);
        var (memory, path) = (MemoryWith(spill), $"/{await store.NewBucketAsync()}/k");
        var finish = await BeginUploadAsync(memory, path, ContentOf(1));
        using var deadline = new CancellationTokenSource(Patience);
        while (store.Log.CountOf("Slow clients keep their memory") == 0)
        {
            await Task.Delay(10, deadline.Token);
        }
        Assert.Equal(ChunkId.ContentBytesMax, memory.Chunks.Bytes);
        await finish().WaitAsync(Patience);
    }

    /// <summary>Each copy holds a chunk of its source while it waits for the memory of its own chunk.</summary>
    [Fact]
    public async Task Copies_that_cut_chunks_do_not_wait_for_each_other()
    {
        var memory = MemoryWith(new SpillFile(store.DataDirectory, NullLogger.Instance));
        var bucket = await store.NewBucketAsync();
        await PutAsync(memory, $"/{bucket}/source", ContentOf(0));
        var id = (await store.SendAsync($"POST /{bucket}/k?uploads")).Element("UploadId");
        await Task.WhenAll(Enumerable.Range(1, Clients).Select(async number =>
        {
            using var call = CallOf(memory, "PUT", $"/{bucket}/k?uploadId={id}&partNumber={number}");
            call.Http.Request.Headers["x-amz-copy-source"] = $"{bucket}/source";
            call.Http.Request.Headers["x-amz-copy-source-range"] = $"bytes={number}-{Length - 1}";
            await Router.RunAsync(call);
        })).WaitAsync(Patience);
    }

    private static TransferMemory MemoryWith(SpillFile spill) =>
        new() { Chunks = new ByteBudget(ChunkId.ContentBytesMax) { Spill = spill } };

    private static byte[] ContentOf(int seed)
    {
        var content = new byte[Length];
        new Random(seed + 1).NextBytes(content);
        return content;
    }

    private S3Call CallOf(TransferMemory memory, string method, string target)
    {
        var call = Calls.Of(method, target, TimeProvider.System, store.Blobs, memory: memory);
        call.Rights = AccessState.Initial.RightsOf(Caller.Anonymous);
        return call;
    }

    private async Task RunAsync(TransferMemory memory, string method, string path, Stream body)
    {
        using var call = CallOf(memory, method, path);
        if (method == "PUT")
        {
            call.Http.Request.Body = body;
            call.Http.Request.ContentLength = Length;
        }
        else
        {
            call.Http.Response.Body = body;
        }
        await Router.RunAsync(call).WaitAsync(Patience);
    }

    private Task PutAsync(TransferMemory memory, string path, byte[] content) =>
        RunAsync(memory, "PUT", path, new MemoryStream(content));

    private async Task<byte[]> GetAsync(TransferMemory memory, string path)
    {
        using var answer = new MemoryStream();
        await RunAsync(memory, "GET", path, answer);
        return answer.ToArray();
    }

    /// <summary>Returns when the node has read the first bytes. The result sends and checks the rest.</summary>
    private async Task<Func<Task>> BeginUploadAsync(TransferMemory memory, string path, byte[] content)
    {
        var line = new Pipe();
        var writing = line.Writer.WriteAsync(content.AsMemory(0, FirstBytes)).AsTask();
        var running = RunAsync(memory, "PUT", path, line.Reader.AsStream());
        await writing.WaitAsync(Patience);
        return async () =>
        {
            await line.Writer.WriteAsync(content.AsMemory(FirstBytes));
            await running;
            Assert.Equal(content, await GetAsync(memory, path));
        };
    }

    private async Task<Func<Task>> BeginDownloadAsync(TransferMemory memory, string path, byte[] expected)
    {
        var (line, received) = (new Pipe(), new byte[Length]);
        var running = RunAsync(memory, "GET", path, line.Writer.AsStream());
        await line.Reader.AsStream().ReadExactlyAsync(received.AsMemory(0, FirstBytes)).AsTask().WaitAsync(Patience);
        return async () =>
        {
            await line.Reader.AsStream().ReadExactlyAsync(received.AsMemory(FirstBytes));
            await running;
            Assert.Equal(expected, received);
        };
    }
}
