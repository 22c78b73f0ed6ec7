using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>The apply actor calls services and requests. Each of these calls can end the node.</summary>
public sealed class ApplyFaultTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void After_a_fault_in_any_call_each_request_ends_once()
    {
        var (places, wrong) = (new SortedSet<string>(), new List<string>());
        for (var call = 1; new Trial(call).Run() is { FaultAt: { } place } trial; call++)
        {
            places.Add(place);
            if (trial.Requests.Exists(static ended => ended.Count != 1))
            {
                wrong.Add($"call {call}, {place}: {string.Concat(trial.Requests.Select(static ended => ended.Count))}");
            }
        }
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        Assert.Equal(
            [
                "Admits in a pause", "Advance", "Advance in a pause", "Applied", "BatchApplied", "BeforeCommand",
                "BeginPauses in a pause", "Expect in a pause", "Run", "Run in a pause", "Turn", "Turn in a pause",
            ],
            places);
    }

    /// <summary>Requests of all kinds arrive before a command and in its pauses. One call throws.</summary>
    private sealed class Trial(int faultyCall) : StateMachineService
    {
        private const int Rounds = 3;

        private WholeNode _world = null!;
        private CommandPauses _pauses = null!;
        private int _callsLeft = int.MaxValue;
        private int _rounds;

        public List<Endings> Requests { get; } = [];

        public string? FaultAt { get; private set; }

        public Trial Run()
        {
            _world = new(static options => options with { StepsBetweenPauses = 0 }, hasSmallDisk: true, service: this);
            _world.Begin();
            (_callsLeft, _world.OnPauseEnded) = (faultyCall, Submit);
            Submit();
            Submit();
            for (var turn = 0; turn < 4; turn++)
            {
                _world.Turn();
            }
            Assert.Equal(FaultAt is null, _world.Node.Fault is null);
            _world.Node.Stop();
            _world.Turn();
            return this;
        }

        public override void Start(IServiceHost host, IStateMachine state) =>
            _pauses = ((IPausingStateMachine)state).Pauses;

        public override void Advance(Instant now) => Call(nameof(Advance));

        public override void BeforeCommand(ReadOnlySpan<byte> command) => Call(nameof(BeforeCommand));

        public override void BatchApplied() => Call(nameof(BatchApplied));

        public override Instant Turn(Instant now, bool isIdle)
        {
            Call(nameof(Turn));
            return now;
        }

        internal override PauseService BeginPauses()
        {
            Call(nameof(BeginPauses));
            return new Pauses(this);
        }

        private void Call(string place)
        {
            if (--_callsLeft == 0)
            {
                FaultAt = _pauses.IsPaused ? $"{place} in a pause" : place;
                Check.Fail(FaultAt);
            }
        }

        private void Submit()
        {
            if (++_rounds > Rounds)
            {
                return;
            }
            _world.Node.Submit(new Deletions(this));
            foreach (var passes in (bool[])[true, false, true, false])
            {
                _world.Node.Submit(new Read(this, linearizable: true, passes));
                _world.Node.Submit(new Read(this, linearizable: false, passes));
            }
            for (var turn = 0; turn < 3; turn++)
            {
                _world.Node.CoreTurn(_world.Now);
                _world.Node.JournalTurn(_world.Now);
            }
        }

        private Endings Add()
        {
            Requests.Add(new());
            return Requests[^1];
        }

        private sealed class Pauses(Trial trial) : PauseService
        {
            public override void Expect(ReadOnlySpan<byte> command) => trial.Call(nameof(Expect));

            public override bool Admits(QueryRequest read)
            {
                trial.Call(nameof(Admits));
                return read is Read { Passes: true };
            }

            public override void Turn() => trial.Call(nameof(Turn));
        }

        private sealed class Read(Trial trial, bool linearizable, bool passes) : QueryRequest(linearizable)
        {
            private readonly Endings _ended = trial.Add();

            public bool Passes => passes;

            public override void Run(IStateMachine state)
            {
                trial.Call(nameof(Run));
                _ended.Add(null);
            }

            public override void Fail(Failure failure) => _ended.Add(failure);
        }

        /// <summary>A command with two pauses.</summary>
        private sealed class Deletions(Trial trial) : CommandRequest(CommandWriter.Create(static writer =>
        {
            writer.Txn(new TxnShape(0, 2, 0));
            writer.DeleteRange(new DeleteOperation { Key = "a"u8 });
            writer.DeleteRange(new DeleteOperation { Key = "b"u8 });
        }))
        {
            private readonly Endings _ended = trial.Add();

            public override void Applied(Outcome outcome, IStateMachine state)
            {
                trial.Call(nameof(Applied));
                _ended.Add(null);
            }

            public override void Fail(Failure failure) => _ended.Add(failure);
        }
    }
}
