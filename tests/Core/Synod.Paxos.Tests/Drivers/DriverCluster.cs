using Synod.Paxos.Drivers;

namespace Synod.Paxos.Tests.Drivers;

/// <summary>Drivers on stores and a network in memory. A round gives each running member one turn.</summary>
internal sealed class DriverCluster
{
    private const int RoundsMax = 5000;
    private const int FrameOverheadBytes = 900;

    private static readonly TimeSpan RoundTime = TimeSpan.FromMilliseconds(10);

    private readonly bool _isRegister;
    private readonly DriverOptions _options;
    private readonly Queue<(TimeSpan Due, Member Receiver, byte[] Frame)> _delayed = new();

    public DriverCluster(int count = 3, bool isRegister = false, int snapshotAfterBytes = 1 << 20)
    {
        _isRegister = isRegister;
        _options = new DriverOptions { SnapshotAfterBytes = snapshotAfterBytes, Report = Reports.Add };
        var cluster = Configuration.OfMajority(count);
        Members = [.. cluster.Members.Select(_ => new Member(this))];
        foreach (var (self, member) in cluster.Members.Zip(Members))
        {
            Driver.Format(member.Store, "test", self, cluster);
            Start(member);
        }
    }

    public Member[] Members { get; }

    public List<string> Reports { get; } = [];

    public TimeSpan Clock { get; private set; }

    /// <summary>How long each frame is on its way.</summary>
    public int DelayRounds { get; set; }

    /// <summary>A frame that does not fit is lost. As in a UDP socket, it takes more room than its length.</summary>
    public int? InboxBytesMax { get; set; }

    /// <summary>Sees each message, and says whether it is lost.</summary>
    public Func<Addressed, bool> Loses { get; set; } = static _ => false;

    public Member Leader
    {
        get
        {
            RunUntil(() => Members.Any(IsLeader));
            return Members.First(IsLeader);
        }
    }

    public Member Follower => Members.Except([Leader]).First();

    public void Start(Member member, TextMachine? machine = null)
    {
        member.Machine = machine ?? new TextMachine();
        member.Inbox.Clear();
        member.Driver = _isRegister
            ? new ReplicatedRegister(member.Store, member, _options)
            : new ReplicatedLog(member.Store, member, member.Machine, _options);
    }

    public void RunUntil(Func<bool> condition)
    {
        for (var round = 0; !condition(); round++)
        {
            Assert.True(round < RoundsMax, string.Join('\n', Reports));
            Clock += RoundTime;
            Deliver();
            Array.ForEach(Members, member => member.Driver?.Turn(Clock));
        }
    }

    public Outcome Await(Action<Action<Outcome>> request)
    {
        List<Outcome> outcomes = [];
        request(outcomes.Add);
        RunUntil(() => outcomes.Count > 0);
        return Assert.Single(outcomes);
    }

    public Outcome Append(Member member, string text) => Await(ended => member.Append(text, ended));

    public string Read(Member member) => Await(member.Read).Result.ToString();

    private static bool IsLeader(Member member) => member.Driver is ReplicatedLog log && log.Leader == log.Self;

    private void Deliver()
    {
        while (_delayed.TryPeek(out var next) && next.Due <= Clock)
        {
            _delayed.Dequeue();
            if (Fits(next.Receiver.Inbox.Append(next.Frame)))
            {
                next.Receiver.Inbox.Enqueue(next.Frame);
            }
        }
    }

    private bool Fits(IEnumerable<byte[]> frames) =>
        InboxBytesMax is null || frames.Sum(static frame => frame.Length + FrameOverheadBytes) <= InboxBytesMax;

    internal sealed class Member(DriverCluster cluster) : ITransport
    {
        public MemoryStore Store { get; } = new();

        public Queue<byte[]> Inbox { get; } = new();

        public TextMachine Machine { get; set; } = new();

        /// <summary>Null while the member is down.</summary>
        public Driver? Driver { get; set; }

        public void Append(string text, Action<Outcome> ended)
        {
            (Driver as ReplicatedLog)?.Propose(Value.FromText(text), ended);
            (Driver as ReplicatedRegister)?.Change(value => Value.FromText(value + text), ended);
        }

        public void Read(Action<Outcome> ended)
        {
            (Driver as ReplicatedLog)?.Read(Machine.Save, ended);
            (Driver as ReplicatedRegister)?.Read(ended);
        }

        public void Send(NodeId receiver, byte[] frame)
        {
            if (!cluster.Loses(PaxosCodec.Decode<Addressed>(frame)))
            {
                var due = cluster.Clock + RoundTime * cluster.DelayRounds;
                cluster._delayed.Enqueue((due, cluster.Members[receiver.Number - 1], frame));
                cluster.Deliver();
            }
        }

        public byte[]? Receive() => Inbox.TryDequeue(out var frame) ? frame : null;
    }
}

internal sealed class MemoryStore : IRecordStore
{
    public List<byte[]> Records { get; private set; } = [];

    public bool DropsAppends { get; init; }

    public Exception? Failure { get; set; }

    public int Writes { get; private set; }

    public IReadOnlyList<byte[]> Load() => Records;

    public void Append(IReadOnlyList<byte[]> records)
    {
        CountWrite();
        Records.AddRange(DropsAppends ? [] : records);
    }

    public void Replace(IReadOnlyList<byte[]> records)
    {
        CountWrite();
        Records = [.. records];
    }

    private void CountWrite() => Writes += Failure is null ? 1 : throw Failure;
}

/// <summary>Appends each command to a text, and returns the length of the text.</summary>
internal sealed class TextMachine : IStateMachine
{
    public string Text { get; private set; } = "";

    public bool RestoresNothing { get; init; }

    public Value Apply(Value command)
    {
        Text += command;
        return Value.FromText($"{Text.Length}");
    }

    public Value Save() => Value.FromText(Text);

    public void Restore(Value state) => Text = RestoresNothing ? Text : state.ToString();
}
