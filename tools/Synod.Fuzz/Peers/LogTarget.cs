using System.Buffers;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Fuzz.Nodes;
using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Requests;
using Synod.Paxos;

namespace Synod.Fuzz.Peers;

/// <summary>The packets of the log with the commands in them, of snapshots, and of questions to the leader.</summary>
internal sealed class LogTarget : PeerTarget<LogNode>
{
    private const int Put = 0;
    private const int Grant = 1;
    private const int Transaction = 2;
    private const int AddUser = 3;
    private const int Read = 4;
    private const int Renew = 5;
    private const int LeadFirst = 6;
    private const int LeadSecond = 7;
    private const int Requests = 8;

    public override string Name => "log";

    public override string[] Assemblies => ["Synod.Paxos", "Synod.Contracts", "Synod.Engine", "Synod.KeyValue"];

    public override IEnumerable<byte[]> Seeds() =>
    [
        Led(by: 1).Submit(1, Put, Read).Submit(2, Grant, Read, Renew).ToInput(),
        Led(by: 2).Submit(1, Grant, Read, Renew).Submit(2, Transaction, AddUser).ToInput(),
        Led(by: 2).Submit(2, Put).Connect(2, false).Pass(4, times: 8).Submit(1, Put).ToInput(),
        Led(by: 2).Connect(1, false).Submit(2, Grant, AddUser, Put, Put, Transaction, Put, Put, Put, Put, Put, Put)
            .Pass(2).Connect(1, true).Pass(2, times: 4).Submit(1, Read).ToInput(),
    ];

    protected override LogNode Create(uint number, int members) => new(number, members);

    protected override Task Submit(LogNode node, int request)
    {
        var command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        switch (request % Requests)
        {
            case Put:
                writer.Put(new PutOperation { Key = "k"u8, Value = "v"u8 });
                break;
            case Grant:
                writer.LeaseGrant(new LeaseGrant(7, 2));
                break;
            case Transaction:
                writer.Txn(new TxnShape(1, 1, 1));
                writer.Compare(new Comparison { Key = "k"u8, Number = 1 });
                writer.DeleteRange(new DeleteOperation { Key = "a"u8, RangeEnd = "z"u8 });
                writer.Put(new PutOperation { Key = "l"u8, Lease = 7 });
                break;
            case AddUser:
                writer.Access(new AccessChange(AccessAction.AddUser) { User = "ann" });
                break;
            case Read:
                node.Node.Submit(new Query());
                return Task.CompletedTask;
            case Renew:
                node.Store.Submit(new Renewal());
                return Task.CompletedTask;
            default:
                node.Store.TransferLeadership(new NodeId(request % Requests == LeadFirst ? 1u : 2u));
                return Task.CompletedTask;
        }
        return node.Submit(command.WrittenSpan.ToArray());
    }

    private Recording Led(int by)
    {
        var recording = new Recording(this);
        while (recording[1].Node.Status.Leader == NodeId.None)
        {
            recording.Pass(4);
        }
        recording.Submit((int)recording[1].Node.Status.Leader.Number, by == 1 ? LeadFirst : LeadSecond)
            .Pass(2, times: 2);
        Require(recording[1].Node.Status.Leader.Number == by, "the seed has another leader");
        return recording;
    }

    private sealed class Query() : QueryRequest(linearizable: true)
    {
        public override void Run(IStateMachine state)
        {
        }

        public override void Fail(Failure failure)
        {
        }
    }

    private sealed class Renewal() : LeaseRequest([7], renews: true)
    {
        public override void Answered(long revision, IReadOnlyList<LeaseAnswer> leases, TimeSpan age)
        {
        }

        public override void Fail(Failure failure)
        {
        }
    }
}
