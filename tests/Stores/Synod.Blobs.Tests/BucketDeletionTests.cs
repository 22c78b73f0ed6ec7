using System.Text;
using Synod.Blobs.Metadata;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

public sealed class BucketDeletionTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void In_no_order_of_their_steps_do_a_put_and_the_deletion_of_its_bucket_both_succeed(bool isAnnounced)
    {
        var outcomes = Enumerable.Range(0, 1 << 12).Select(order => Race(order, isAnnounced)).ToHashSet();
        Assert.Equal([(false, true), (true, false)], outcomes.Order());
    }

    /// <summary>Each bit of the order selects the node whose next request runs.</summary>
    private static (bool IsPut, bool IsDeleted) Race(int order, bool isAnnounced)
    {
        var bucket = new Bucket("b", 1, DateTimeOffset.UnixEpoch);
        var state = new Dictionary<string, RegisterView>
        {
            [RegisterKeys.OfBucket("b")] = new() { Payload = RecordCodec.Write(bucket), Version = 1 },
        };
        Node[] nodes = [new(state), new(state)];
        var writer = new BlobNode(new BlobOptions(), new(default, nodes[0], null!, null!, () => null, 1, () => { }));
        var deleter = new Catalog(new RegisterCalls(nodes[1]));
        var actor = new ActorContext(() => { });
        bool? isPut = null, isDeleted = null;
        actor.Post(_ => actor.Start(PutAsync), null);
        actor.Post(_ => actor.Start(async () => isDeleted = await deleter.TryDeleteBucketAsync(bucket, 9)), null);
        while (isPut is null || isDeleted is null)
        {
            if (actor.Turn(default, () => Instant.Never) == Instant.Never)
            {
                _ = nodes[order & 1].TryStep() || nodes[~order & 1].TryStep();
                order >>= 1;
            }
        }
        return (isPut.Value, isDeleted.Value);

        async Task PutAsync()
        {
            using var upload = writer.NewUpload(bucket.KeyOf("k"));
            upload.Prepare(hasChunks: isAnnounced);
            await upload.CommitAsync(bucket, (record, _) => record.With(new ObjectVersion("v", bucket.Created)));
            isPut = await upload.ConfirmBucketAsync(bucket);
        }
    }

    private sealed class Node(Dictionary<string, RegisterView> state) : IRegisterNode
    {
        private readonly Queue<RegisterRequest> _waiting = new();

        public string? Fault => null;

        public void Submit(RegisterRequest request) => _waiting.Enqueue(request);

        public bool TryStep()
        {
            _waiting.TryDequeue(out var request);
            switch (request)
            {
                case ReadRequest read:
                    read.Done(state.GetValueOrDefault(Text(read.Key)));
                    break;
                case ScanRequest scan:
                    var keys = state.Keys.Where(key => key.StartsWith(Text(scan.Prefix), StringComparison.Ordinal));
                    scan.Done([.. keys.Select(Encoding.UTF8.GetBytes)], null);
                    break;
                case ChangeRequest change:
                    var old = state.GetValueOrDefault(Text(change.Key));
                    var result = new CompareAndSet().Apply(
                        old with { NextVersion = old.Version + 1 }, change.Change.Span);
                    state[Text(change.Key)] =
                        result.Writes ? old with { Payload = result.Payload, Version = old.Version + 1 } : old;
                    change.Done(result.Outcome);
                    break;
            }
            return request is not null;
        }

        private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
    }
}
