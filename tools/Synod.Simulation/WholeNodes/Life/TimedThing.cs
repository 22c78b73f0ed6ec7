using System.Text;
using Synod.Blobs.Metadata;
using Synod.Engine.Lifecycle;
using Synod.KeyValue;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;
using Synod.Registers;
using Synod.Simulation.Clients;
using Synod.Simulation.WholeNodes.Clients;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>Something that a client creates, and that must end by itself.</summary>
internal abstract class TimedThing(StoreName store, string name, TimeSpan timeToLive)
{
    public StoreName Store => store;

    public TimeSpan TimeToLive => timeToLive;

    protected string Name => name;

    /// <returns>False if the request has failed.</returns>
    public abstract Task<bool> CreateAsync(StoreAt at);

    /// <returns>1 if it exists, otherwise 0; null if the request has failed.</returns>
    public abstract Task<Answer?> CountAsync(StoreAt at);

    /// <summary>How much later than its time to live the manual lets it end.</summary>
    public abstract TimeSpan LateMax(int changesOfLeader);

    public override string ToString() => name;

    protected static Answer Count(bool exists) => new(exists ? 1UL : 0);

    /// <summary>A key or a lock of Redis clients.</summary>
    public sealed class Register(int serial, TimeSpan timeToLive)
        : TimedThing(StoreName.Registers, $"register-{serial}", timeToLive)
    {
        public override Task<bool> CreateAsync(StoreAt at) => PlainWrites.WriteAsync(at, Name, [1], TimeToLive);

        public override Task<Answer?> CountAsync(StoreAt at) => StoreCalls.TryAsync(async () =>
            Count((await new RegisterCalls(at.Registers!).ReadAsync(Name)).Payload is not null));

        public override TimeSpan LateMax(int changesOfLeader) => TimeToLive * new RegisterOptions().ClockDriftMax;
    }

    /// <summary>A lease that is never renewed, as that of a dead client with a lock or a session.</summary>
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

        public override TimeSpan LateMax(int changesOfLeader) => TimeToLive * (0.001 + (changesOfLeader / 2.0));
    }

    /// <summary>The session of a dead ZooKeeper client, with its ephemeral nodes.</summary>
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

        public override TimeSpan LateMax(int changesOfLeader) => TimeToLive * changesOfLeader / 2;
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
        public override TimeSpan LateMax(int changesOfLeader) => TimeSpan.FromDays(1);
    }
}
