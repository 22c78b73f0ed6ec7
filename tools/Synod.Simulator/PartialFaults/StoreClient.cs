using System.Buffers.Binary;
using System.Text;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.KeyValue;
using Synod.KeyValue.Reads;
using Synod.Simulation.Clients;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulator.PartialFaults;

/// <summary>A write under a key that no other write has.</summary>
internal sealed record Written(StoreName Store, string Key, byte[] Value)
{
    /// <summary>What a <see cref="GroupClient"/> needs to find the write in a group without such keys.</summary>
    public ulong Number { get; set; }
}

/// <summary>Writes values of any length to any store, and reads the acknowledged ones back.</summary>
internal sealed class StoreClient(RedisPorts redis, GroupClient group, Chance chance)
{
    public const int ShortBytes = 8;
    public const int LongBytes = 64 << 10;

    private const int SessionMilliseconds = 30_000;
    private const int AllPermissions = 31;

    private int _serial;

    public List<Written> Acknowledged { get; } = [];

    /// <returns>Whether the write was acknowledged. The task never ends while the member hangs.</returns>
    public async Task<bool> WriteAsync(NodeMachine? member, StoreName store, int bytes)
    {
        if (member?.Reachable?.Find(store) is not { } at)
        {
            return false;
        }
        var write = new Written(store, $"/{++_serial}", new byte[bytes]);
        BinaryPrimitives.WriteUInt64LittleEndian(write.Value.AsSpan(bytes - ShortBytes), chance.Next());
        var isDone = await SendAsync(at, write);
        member.Say($"{(isDone ? "acknowledges" : "fails")} {write.Key} of {store} with {bytes} bytes");
        if (isDone)
        {
            Acknowledged.Add(write);
        }
        return isDone;
    }

    /// <returns>Whether a linearizable read finds the write. It is false if the read fails.</returns>
    public async Task<bool> FindsAsync(NodeMachine member, Written write)
    {
        if (member.Reachable?.Find(write.Store) is not { } at)
        {
            return false;
        }
        if (at.Registers is not null)
        {
            return (await redis.SendAsync(member, "GET", write.Key))?.Text == Encoding.Latin1.GetString(write.Value);
        }
        var read = at.Log is { } log
            ? StoreCalls.QueryAsync(log, state => Has(state, write) ? write.Value : [])
            : StoreCalls.TryAsync(() => DownloadAsync(at, write));
        return await NodeClients.AwaitAsync(at.Process, read) is { } found && found.AsSpan().SequenceEqual(write.Value);
    }

    private bool Has(IStateMachine state, Written write)
    {
        var key = Encoding.ASCII.GetBytes(write.Key);
        var sink = default(ClientRead.OneKey);
        return state switch
        {
            _ when write.Store == NodeWorld.Group => group.Has(state, write),
            TreeState tree => tree.Nodes.Find(key) is not null,
            _ => ((OrderedStore)state).Range(new RangeQuery { Key = key, CountOnly = true }, ref sink).Count == 1,
        };
    }

    private static async Task<byte[]> DownloadAsync(StoreAt at, Written write)
    {
        var key = StoreCalls.Bucket.KeyOf(write.Key);
        return (await at.Blobs!.Catalog.ReadAsync(key)).Current is { } version
            && await at.Blobs.ChunksOfAsync(key, version.Extents[0].Blob) is [var chunk]
                ? (await at.Blobs.ReadAsync(chunk)).ToArray()
                : [];
    }

    /// <summary>The session ends with its write. Otherwise its expiry would write in an idle cluster.</summary>
    private static async Task<bool> CreateNodeAsync(StoreAt tree, Written write)
    {
        var handshake = new Handshake(0, SessionMilliseconds, 0, new byte[Frames.PasswordBytes], true);
        if (await PlainWrites.CommandAsync(tree, TreeCommands.Handshake(handshake))
            is not TreeOutcome { Session: { } session })
        {
            return false;
        }
        var command = new ByteWriter();
        TreeCommands.BeginWrites(command, CommandKind.Writes, session, 1, new([], true), 0, long.MaxValue);
        var frame = new ByteWriter();
        frame.Int(1);
        frame.Int((int)OpCode.Create);
        frame.Buffer(Encoding.ASCII.GetBytes(write.Key));
        frame.Buffer(write.Value);
        frame.Int(1);
        frame.Int(AllPermissions);
        frame.Buffer("world"u8);
        frame.Buffer("anyone"u8);
        frame.Int(0);
        command.Buffer(frame.Span);
        frame.Clear();
        frame.Int(2);
        frame.Int((int)OpCode.CloseSession);
        command.Buffer(frame.Span);
        return await PlainWrites.CommandAsync(tree, command.Span.ToArray())
            is TreeOutcome { Result: CommandResult.Done };
    }

    private async Task<bool> SendAsync(StoreAt at, Written write)
    {
        if (write.Store == StoreName.Registers)
        {
            // After a long command the API would continue on the real thread pool. This one stores the same value.
            var offset = write.Value.Length - ShortBytes;
            var end = Encoding.Latin1.GetString(write.Value.AsSpan(offset));
            return await redis.SendAsync(at.Process.Machine, "SETRANGE", write.Key, $"{offset}", end) is { Type: ':' };
        }
        if (write.Store == NodeWorld.Tree)
        {
            return await CreateNodeAsync(at, write);
        }
        return write.Store == NodeWorld.Group
            ? await group.WriteAsync(at, write)
            : await PlainWrites.WriteAsync(at, write.Key, write.Value);
    }
}
