using System.Buffers;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;
using Synod.Simulation.Judges;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Load;

/// <summary>A client that asks one thing after another of any node, outside of the history of registers.</summary>
internal abstract class SideClient(World world, Chance chance)
{
    private Question? _question;
    private bool _toldOfLocalEnd;

    public delegate void Writing(CommandWriter writer);

    public bool IsWaiting => _question is not null;

    protected World World => world;

    protected Chance Chance => chance;

    protected JudgeSet Judges => world.Judges;

    public void Start() => Later(TimeSpan.Zero, TimeSpan.FromMilliseconds(300));

    /// <summary>The next step; only called when nothing is under way and clients do not rest.</summary>
    protected abstract void Act();

    /// <summary>The node died, or has not answered for too long.</summary>
    public void GiveUpOn(Life life)
    {
        if (_question is { } question && question.Life == life)
        {
            question.IsGivenUp = true;
            End(question, null, null);
        }
    }

    protected void Later(TimeSpan least, TimeSpan most) => world.Scheduler.After(chance.Between(least, most), () =>
    {
        if (_question is null && !world.ClientsRest)
        {
            Act();
        }
    });

    /// <summary>A process that runs and answers, or null.</summary>
    protected Life? AnyLife() =>
        world.Machines[chance.Below(world.Options.Nodes)] is { IsUnresponsive: false, Life: { IsRunning: true } life }
            ? life : null;

    /// <summary>Asks for a write; a null outcome means that it failed or that its outcome is unknown.</summary>
    protected void Write(Life life, Writing write, Action<StoreOutcome?, OrderedStore?> then)
    {
        life.Node!.Submit(new SideWrite(this, Begin(life, then), Encode(write)));
    }

    /// <summary>Asks for a renewal; no answer means that it failed, or that it is to be asked for again.</summary>
    /// <param name="life">The node that is asked.</param>
    /// <param name="lease">The lease.</param>
    /// <param name="then">Gets the seconds that are sure from now on: 0 if the lease is over, null if that is not
    /// known.</param>
    protected void Renew(Life life, long lease, Action<long?> then)
    {
        long? seconds = null;
        var question = Begin(life, (_, _) => then(seconds));
        life.Node!.Submit(new SideRenewal(this, question, lease, told => seconds = told));
    }

    protected void Read(Life life, bool linearizable, Action<OrderedStore> read, Action then)
    {
        life.Node!.Submit(new SideRead(this, Begin(life, (_, _) => then()), linearizable, read));
    }

    /// <summary>A command's bytes.</summary>
    public static byte[] Encode(Writing write)
    {
        var output = new ArrayBufferWriter<byte>(64);
        var writer = new CommandWriter(output);
        writer.Begin();
        write(writer);
        return output.WrittenSpan.ToArray();
    }

    private Question Begin(Life life, Action<StoreOutcome?, OrderedStore?> then) =>
        _question = new Question(life, then);

    private void End(Question question, StoreOutcome? outcome, OrderedStore? store)
    {
        if (question == _question)
        {
            _question = null;
            question.Then(outcome, store);
        }
        else if (!question.IsGivenUp && !_toldOfLocalEnd)
        {
            _toldOfLocalEnd = true;
            Judges.Verdicts.Add("soundness", $"a request of {GetType().Name} was answered twice");
        }
    }

    /// <summary>One request that is under way.</summary>
    private sealed class Question(Life life, Action<StoreOutcome?, OrderedStore?> then)
    {
        public Life Life => life;

        public Action<StoreOutcome?, OrderedStore?> Then => then;

        /// <summary>The client no longer waits; an answer may still come and changes nothing.</summary>
        public bool IsGivenUp { get; set; }
    }

    private sealed class SideWrite(SideClient client, Question question, byte[] command) : WriteRequest(command)
    {
        public override void Applied(Outcome outcome, OrderedStore store) =>
            client.End(question, (StoreOutcome)outcome, store);

        public override void Fail(Failure failure) => client.End(question, null, null);
    }

    private sealed class SideRenewal(SideClient client, Question question, long lease, Action<long?> tell)
        : LeaseRequest([lease], renews: true)
    {
        public override void Answered(long revision, IReadOnlyList<LeaseAnswer> leases, TimeSpan age)
        {
            client.Judges.AnswerAges.Answered(question.Life, revision, age);
            var seconds = leases[0].SecondsLeft(age);
            var isSure = leases[0].State == LeaseState.Gone || (leases[0].State == LeaseState.Alive && seconds > 0);
            tell(isSure ? seconds : null);
            client.End(question, null, null);
        }

        public override void Fail(Failure failure) => client.End(question, null, null);
    }

    private sealed class SideRead(SideClient client, Question question, bool linearizable, Action<OrderedStore> read)
        : ReadRequest(linearizable)
    {
        public override void Run(OrderedStore store)
        {
            if (!question.IsGivenUp)
            {
                read(store);
            }
            client.End(question, null, store);
        }

        public override void Fail(Failure failure) => client.End(question, null, null);
    }
}
