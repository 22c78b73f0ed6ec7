using System.Text;
using Synod.Blobs.Metadata;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Requests;
using Synod.Registers;
using Synod.Simulation.Clients;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Machines;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>Something that a client creates, and that must end by itself.</summary>
internal abstract class TimedThing(StoreName store, string name, TimeSpan timeToLive)
{
    private const int RetryMilliseconds = 10;

    public StoreName Store => store;

    public TimeSpan TimeToLive => timeToLive;

    protected string Name => name;

    /// <returns>False if the request has failed.</returns>
    public abstract Task<bool> CreateAsync(StoreAt at);

    /// <returns>1 if it exists, otherwise 0; null if the request has failed.</returns>
    public abstract Task<Answer?> CountAsync(StoreAt at);

    /// <returns>Whether it has its full time again. Only leases and sessions are renewed.</returns>
    public virtual Task<bool> RenewAsync(StoreAt at) => Task.FromResult(false);

    /// <summary>How much later than its time to live the manual lets it end.</summary>
    public abstract TimeSpan LateMax { get; }

    public override string ToString() => name;

    protected static Answer Count(bool exists) => new(exists ? 1UL : 0);

    /// <summary>A key or a lock of Redis clients.</summary>
    public sealed class Register(int serial, TimeSpan timeToLive)
        : TimedThing(StoreName.Registers, $"register-{serial}", timeToLive)
    {
        public override Task<bool> CreateAsync(StoreAt at) => PlainWrites.WriteAsync(at, Name, [1], TimeToLive);

        public override Task<Answer?> CountAsync(StoreAt at) => StoreCalls.TryAsync(async () =>
            Count((await new RegisterCalls(at.Registers!).ReadAsync(Name)).Payload is not null));

        /// <summary>The members count the time and its allowance on their own clocks, which can all be slow.</summary>
        public override TimeSpan LateMax =>
            (TimeToLive * (1 + new RegisterOptions().ClockDriftMax) / TimedProcess.ClockRateMin) - TimeToLive;
    }

    /// <summary>The lease of a client with a lock or a session.</summary>
    public sealed class Lease(int serial, TimeSpan timeToLive)
        : TimedThing(StoreName.Keys, $"lease-{serial}", timeToLive)
    {
        private byte[] Key => Encoding.ASCII.GetBytes(Name);

        public override async Task<bool> CreateAsync(StoreAt at) =>
            await PlainWrites.CommandAsync(at, w => w.LeaseGrant(new(serial, (long)TimeToLive.TotalSeconds)))
                is LeaseGrantOutcome
            && await PlainWrites.CommandAsync(at, w => w.Put(new() { Key = Key, Value = new byte[8], Lease = serial }))
                is PutOutcome;

        public override Task<Answer?> CountAsync(StoreAt at) => StoreCalls.QueryAsync(at.Log!, state =>
        {
            var found = default(ClientRead.OneKey);
            return Count(((OrderedStore)state).Range(new RangeQuery { Key = Key }, ref found).Count > 0);
        });

        public override async Task<bool> RenewAsync(StoreAt at)
        {
            for (; ; await at.Process.World.Routines.DelayAsync(RetryMilliseconds))
            {
                var renewal = new Renewing(serial);
                at.Log!.Submit(renewal);
                var state = (await NodeClients.AwaitAsync(at.Process, renewal.Ended.Task))?[0].State;
                if (state != LeaseState.Pending)
                {
                    return state == LeaseState.Alive;
                }
            }
        }

        public override TimeSpan LateMax => TimeToLive * 1.002;

        private sealed class Renewing(long id) : LeaseRequest([id], renews: true)
        {
            public TaskCompletionSource<IReadOnlyList<LeaseAnswer>?> Ended { get; } = new();

            public override void Answered(long revision, IReadOnlyList<LeaseAnswer> leases, TimeSpan age) =>
                Ended.SetResult(leases);

            public override void Fail(Failure failure) => Ended.SetResult(null);
        }
    }

    /// <summary>The session of a ZooKeeper client, with its ephemeral nodes.</summary>
    public sealed class Session(int serial, TimeSpan timeToLive)
        : TimedThing(NodeWorld.Tree, $"session-{serial}", timeToLive)
    {
        private long _id;

        public override async Task<bool> CreateAsync(StoreAt at)
        {
            var handshake =
                new Handshake(0, (int)TimeToLive.TotalMilliseconds, 0, new byte[Frames.PasswordBytes], true);
            var outcome = await PlainWrites.CommandAsync(at, TreeCommands.Handshake(handshake));
            return (_id = (outcome as TreeOutcome)?.Session?.Id ?? 0) != 0;
        }

        public override Task<Answer?> CountAsync(StoreAt at) =>
            StoreCalls.QueryAsync(at.Log!, state => Count(((TreeState)state).Sessions.Find(_id) is not null));

        public override async Task<bool> RenewAsync(StoreAt at)
        {
            var id = new ByteWriter();
            id.Long(_id);
            for (; ; await at.Process.World.Routines.DelayAsync(RetryMilliseconds))
            {
                var renewal = new Renewing(id.Memory);
                at.Log!.Submit(renewal);
                var result = (Renewal?)(await NodeClients.AwaitAsync(at.Process, renewal.Ended.Task))?[0];
                if (result != Renewal.AskAgain)
                {
                    return result == Renewal.Renewed;
                }
            }
        }

        public override TimeSpan LateMax => TimeToLive * 0.51;

        private sealed class Renewing(ReadOnlyMemory<byte> id) : LeaderQuery(id)
        {
            public TaskCompletionSource<byte[]?> Ended { get; } = new();

            public override bool TryAnswer(ReadOnlyMemory<byte> answer, TimeSpan age) =>
                Ended.TrySetResult(answer.ToArray());

            public override void Fail(Failure failure) => Ended.SetResult(null);
        }
    }

    /// <summary>An object in a bucket whose lifecycle rule ends it after two days.</summary>
    public sealed class Object(int serial) : TimedThing(StoreName.Objects, $"object-{serial}", TimeSpan.FromDays(2))
    {
        private static readonly Bucket s_bucket = new("temporary", 2, DateTimeOffset.UnixEpoch)
        {
            Settings = new BucketSettings { Lifecycle = [new LifecycleRule("all") { Days = 2 }] },
        };

        public override async Task<bool> CreateAsync(StoreAt at) => at.Blobs!.AreMembersUpgraded
            && await PlainWrites.UploadAsync(at, s_bucket, Name, Encoding.ASCII.GetBytes(Name));

        public override Task<Answer?> CountAsync(StoreAt at) => StoreCalls.TryAsync(async () =>
            Count((await at.Blobs!.Catalog.ReadAsync(s_bucket.KeyOf(Name))).Current is not null));

        /// <summary>The period ends at a midnight, and the next pass applies it.</summary>
        public override TimeSpan LateMax => TimeSpan.FromDays(1);
    }
}
