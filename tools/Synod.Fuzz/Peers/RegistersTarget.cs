using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Contracts.Messages;
using Synod.Fuzz.Nodes;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Messages;
using Synod.Registers.Queues;
using Synod.Registers.Requests;

namespace Synod.Fuzz.Peers;

/// <summary>The packets of registers, with the contents and the Redis commands in them.</summary>
internal sealed class RegistersTarget : PeerTarget<RegistersNode>
{
    private static readonly string[] Requests =
    [
        "set a 1", "incr a", "del a", "set b 2 px 100", "hset c f v", "read a", "read c", "scan ", "members",
        "snapshot a c", "transaction a c",
    ];

    public override string Name => "registers";

    public override string[] Assemblies => ["Synod.Paxos", "Synod.Contracts", "Synod.Registers"];

    public override IEnumerable<byte[]> Seeds() =>
    [
        new Recording(this).Submit(1, 0, 1, 5, 7).ToInput(),
        new Recording(this).Submit(2, 0, 1, 1, 5, 7).Submit(3, 1, 4).Submit(1, 1, 6).ToInput(),
        new Recording(this).SubmitToAll(1).Pass(1).SubmitToAll(1).SubmitToAll(4).Pass(1).SubmitToAll(5).ToInput(),
        new Recording(this).Submit(1, 0, 2).Submit(2, 3).Pass(4, times: 5).ToInput(),
        new Recording(this).Connect(1, false).Submit(2, 0, 4).Connect(1, true).Submit(1, 5, 4).Pass(1).ToInput(),
        new Recording(this).Submit(2, 0, 4).Submit(1, 8).Submit(2, 8).Submit(3, 8).Pass(4, times: 3).ToInput(),
        new Recording(this).Submit(2, 0, 4, 9).Submit(3, 9).Submit(1, 9, 10).SubmitToAll(10).Pass(1).ToInput(),
        new Recording(this).Submit(1, 0).Receive(2, MessagesToOwner()).SubmitToAll(1).SubmitToAll(4).ToInput(),
        ReadBehindWriter(reader: 1, writer: 2),
        ReadBehindWriter(reader: 2, writer: 1),
    ];

    protected override RegistersNode Create(uint number, int members) => new(number, members, new RedisChanges());

    protected override Task Submit(RegistersNode node, int request)
    {
        var text = Requests[request % Requests.Length];
        var words = text.Split(' ')
            .Select(static word => new ReadOnlyMemory<byte>(Encoding.ASCII.GetBytes(word))).ToList();
        if (text == "members")
        {
            var first = Configuration.OfMajority(3);
            node.Node.Configure(
                new Configuration(first.Number + 1, [.. first.Voters.Take(2)], QuorumSystem.Majority(2)), first);
            return Task.CompletedTask;
        }
        node.Node.Submit(text.Split(' ')[0] switch
        {
            "read" => new Read(words[1]),
            "scan" => new Scan(),
            "snapshot" => new Computation(words[1..], isReadOnly: true),
            "transaction" => new Computation(words[1..], isReadOnly: false),
            _ => new Change(words[1], Command.Of(2, 0, words).Bytes),
        });
        return Task.CompletedTask;
    }

    /// <summary>A recording has no delays on its links, so it lacks these messages.</summary>
    private static byte[] MessagesToOwner()
    {
        var writer = new ByteWriter();
        new RegisterPacketHeader(Configuration.OfMajority(3).Number, Configuration.FirstIncarnation).Write(writer);
        foreach (var step in new[] { TurnStep.Ask, TurnStep.Call, TurnStep.End })
        {
            writer.U8((byte)MessageKind.Turn);
            writer.U64(0);
            writer.U8((byte)step);
            writer.Ballot(Ballot.None);
            writer.Bytes("a"u8);
        }
        writer.U8((byte)MessageKind.Waited);
        writer.U64(TimeSpan.TicksPerMillisecond);
        return writer.Span.ToArray();
    }

    /// <summary>The reports of two members differ, so the reads join the queues of their keys.</summary>
    private byte[] ReadBehindWriter(int reader, int writer) => new Recording(this)
        .Connect(reader, false).Submit(writer, 0, 4).Connect(reader, true).Connect(3, false)
        .Submit(reader, 5, 6).Pass(1, times: 6).ToInput();

    private sealed class Change(ReadOnlyMemory<byte> key, byte[] change) : ChangeRequest(key, change)
    {
        public override void Done(ReadOnlyMemory<byte> outcome)
        {
        }

        public override void Fail(RegisterFailure failure)
        {
        }
    }

    private sealed class Read(ReadOnlyMemory<byte> key) : ReadRequest(key)
    {
        public override void Done(in RegisterView state)
        {
        }

        public override void Fail(RegisterFailure failure)
        {
        }
    }

    private sealed class Computation(List<ReadOnlyMemory<byte>> keys, bool isReadOnly) : ComputeRequest(keys)
    {
        public override bool IsReadOnly => isReadOnly;

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states) => null;

        public override void Done()
        {
        }

        public override void Fail(RegisterFailure failure)
        {
        }
    }

    private sealed class Scan() : ScanRequest(default, default, countMax: 2)
    {
        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next) =>
            Require(keys.Count <= CountMax, "a page has too many keys");

        public override void Fail(RegisterFailure failure)
        {
        }
    }
}
