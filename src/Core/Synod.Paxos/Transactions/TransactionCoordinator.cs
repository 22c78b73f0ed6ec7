namespace Synod.Paxos.Transactions;

/// <summary>What a coordinator does. Each phase ends when all its steps are answered.</summary>
public enum CoordinatorPhase : byte
{
    /// <summary>It locks one register. The host repeats this step while the register is busy.</summary>
    Waiting,

    /// <summary>It tries to lock all further registers at once.</summary>
    Locking,

    /// <summary>
    /// It releases the registers above a busy one. Otherwise two transactions could wait for each other.
    /// </summary>
    Yielding,

    /// <summary>It holds all registers, and the host decides what to write.</summary>
    Locked,

    /// <summary>It stages the writes that the locks did not carry.</summary>
    Staging,

    /// <summary>It commits at the primary register.</summary>
    Committing,

    /// <summary>It applies the writes, and frees the registers that were only read.</summary>
    Applying,

    /// <summary>It removes the commit record.</summary>
    Forgetting,

    /// <summary>It releases all registers of an aborted transaction.</summary>
    Releasing,

    /// <summary>It has nothing more to do. What it has left behind needs a <see cref="TransactionRecovery"/>.</summary>
    Ended,
}

/// <summary>What a coordinator knows about the end of its transaction.</summary>
public enum TransactionOutcome : byte
{
    /// <summary>It is not decided.</summary>
    Open,

    /// <summary>All writes happen.</summary>
    Committed,

    /// <summary>No write happens.</summary>
    Aborted,

    /// <summary>The Commit got no answer. Either all writes happen or none.</summary>
    Unknown,
}

/// <summary>
/// Runs one transaction over registers that are numbered in the order of their keys. Register 0 is the primary. The
/// coordinator stores nothing durably, because any node can end its transaction.
/// </summary>
public sealed class TransactionCoordinator
{
    /// <summary>What the coordinator knows about one register. Each value from Held on can mean an intent.</summary>
    private enum Hold : byte
    {
        Free,
        Held,
        ToStage,
        Staged,
    }

    private readonly Hold[] _holds;

    /// <summary>The lowest register that was busy; all below it are held.</summary>
    private int _busy;
    private int _cursor;
    private int _awaited;
    private bool _hasFailed;

    /// <summary>The steps for the lists of keys that are not sent yet: a Lock and a Stage for each.</summary>
    private int _listSteps;

    /// <summary>Begins a transaction over this many registers.</summary>
    public TransactionCoordinator(int registers)
    {
        Check.That(registers > 0);
        _holds = new Hold[registers];
    }

    /// <summary>What the coordinator does.</summary>
    public CoordinatorPhase Phase { get; private set; }

    /// <summary>The client can get its answer as soon as this is not open.</summary>
    public TransactionOutcome Outcome { get; private set; }

    /// <summary>The number of steps without an answer.</summary>
    public int Awaited => _awaited;

    /// <summary>
    /// Whether a register has or gets a staged write. The commit record must name all of them but the primary.
    /// </summary>
    public bool Writes(int register) => _holds[register] >= Hold.ToStage;

    /// <summary>Takes the next step to send. The host answers each one once, with <see cref="Take"/>.</summary>
    /// <returns>False if the coordinator waits for answers or for its host, or has ended.</returns>
    public bool TryNext(out StepKind kind, out int register)
    {
        while (Phase is not (CoordinatorPhase.Locked or CoordinatorPhase.Ended))
        {
            while (_cursor < _holds.Length)
            {
                register = _cursor++;
                if (StepFor(register) is { } due)
                {
                    (kind, _awaited) = (due, _awaited + 1);
                    return true;
                }
            }
            if (_awaited > 0)
            {
                break;
            }
            if (Phase == CoordinatorPhase.Staging && !_hasFailed && _listSteps > 0)
            {
                (_listSteps, _awaited) = (_listSteps - 1, 1);
                kind = _listSteps % 2 == 1 ? StepKind.Lock : StepKind.Stage;
                register = _holds.Length + (_listSteps / 2);
                return true;
            }
            Advance();
        }
        (kind, register) = (default, -1);
        return false;
    }

    /// <summary>Takes the answer to a step.</summary>
    /// <param name="register">The register of the step.</param>
    /// <param name="answer">The answer.</param>
    /// <param name="hasStaged">Whether a Lock has staged a write.</param>
    public void Take(int register, StepAnswer answer, bool hasStaged = false)
    {
        Check.That(_awaited-- > 0);
        switch (Phase, answer)
        {
            case (CoordinatorPhase.Locking, StepAnswer.Busy):
                _busy = Math.Min(_busy, register);
                break;
            case (CoordinatorPhase.Waiting or CoordinatorPhase.Locking, StepAnswer.Done):
                _holds[register] = hasStaged ? Hold.Staged : Hold.Held;
                break;
            case (CoordinatorPhase.Waiting or CoordinatorPhase.Locking, StepAnswer.Unknown):
                _holds[register] = Hold.Held;
                Fail();
                break;
            case (CoordinatorPhase.Yielding, StepAnswer.Done):
                _holds[register] = Hold.Free;
                break;
            case (CoordinatorPhase.Staging, StepAnswer.Done) when register < _holds.Length:
                _holds[register] = Hold.Staged;
                break;
            case (CoordinatorPhase.Committing, StepAnswer.Done):
                Outcome = TransactionOutcome.Committed;
                break;
            case (CoordinatorPhase.Committing, StepAnswer.Unknown):
                Outcome = TransactionOutcome.Unknown;
                break;
            case (_, not StepAnswer.Done):
                Fail();
                break;
            default:
                break;
        }
    }

    /// <summary>While all registers are held: this register gets a write that its Lock did not carry.</summary>
    public void Stage(int register)
    {
        Check.That(Phase == CoordinatorPhase.Locked);
        _holds[register] = Hold.ToStage;
    }

    /// <summary>While all registers are held: continues towards the commit, or aborts.</summary>
    public void Decide(bool commits)
    {
        Check.That(Phase == CoordinatorPhase.Locked);
        Outcome = commits ? TransactionOutcome.Open : TransactionOutcome.Aborted;
        Begin(commits ? CoordinatorPhase.Staging : CoordinatorPhase.Releasing);
    }

    /// <summary>
    /// While all registers are held: the keys are too long for a commit record, so it names lists of them. Each list is
    /// staged in a register of its own, numbered after the others. These get neither an Apply nor a Release. Only a
    /// recovery releases them, when the record is gone or can never exist.
    /// </summary>
    internal void StageLists(int count)
    {
        Check.That(Phase == CoordinatorPhase.Locked);
        _listSteps = 2 * count;
    }

    /// <summary>Writes the state as canonical bytes, for the explorer.</summary>
    public void WriteState(StateWriter writer)
    {
        ArgumentNullException.ThrowIfNull(writer);
        Array.ForEach(_holds, hold => writer.WriteByte((byte)hold));
        foreach (var number in (ReadOnlySpan<int>)[(int)Phase, (int)Outcome, _busy, _cursor, _awaited, _listSteps])
        {
            writer.WriteNumber((ulong)number);
        }
        writer.Write(_hasFailed);
    }

    /// <summary>Loads a state that <see cref="WriteState"/> wrote.</summary>
    public void ReadState(ref StateReader reader)
    {
        for (var i = 0; i < _holds.Length; i++)
        {
            _holds[i] = (Hold)reader.ReadByte();
        }
        (Phase, Outcome) = ((CoordinatorPhase)reader.ReadNumber(), (TransactionOutcome)reader.ReadNumber());
        (_busy, _cursor, _awaited) = ((int)reader.ReadNumber(), (int)reader.ReadNumber(), (int)reader.ReadNumber());
        (_listSteps, _hasFailed) = ((int)reader.ReadNumber(), reader.ReadBool());
    }

    private StepKind? StepFor(int register) => Phase switch
    {
        _ when _hasFailed => null,
        CoordinatorPhase.Waiting when register == _busy => StepKind.Lock,
        CoordinatorPhase.Locking when _holds[register] == Hold.Free => StepKind.Lock,
        CoordinatorPhase.Yielding when register > _busy && _holds[register] != Hold.Free => StepKind.Release,
        CoordinatorPhase.Staging when _holds[register] == Hold.ToStage => StepKind.Stage,
        CoordinatorPhase.Committing when register == 0 => StepKind.Commit,
        CoordinatorPhase.Applying when register > 0 => StepKind.Apply,
        CoordinatorPhase.Forgetting when register == 0 && _holds.AsSpan(1).Contains(Hold.Staged) => StepKind.Forget,
        CoordinatorPhase.Releasing when _holds[register] != Hold.Free => StepKind.Release,
        _ => null,
    };

    /// <summary>Only the coordinator commits. So its transaction is aborted if it gives up before that.</summary>
    private void Fail()
    {
        _hasFailed = true;
        Outcome = Outcome == TransactionOutcome.Open ? TransactionOutcome.Aborted : Outcome;
    }

    private void Advance()
    {
        var free = _holds.AsSpan().Count(Hold.Free);
        var next = Phase switch
        {
            CoordinatorPhase.Releasing or CoordinatorPhase.Forgetting => CoordinatorPhase.Ended,
            _ when Outcome == TransactionOutcome.Aborted => CoordinatorPhase.Releasing,

            // The record must stay while an Apply may be missing. Otherwise that intent would count as aborted.
            _ when _hasFailed || Outcome == TransactionOutcome.Unknown => CoordinatorPhase.Ended,
            CoordinatorPhase.Waiting or CoordinatorPhase.Locking when free == 0 => CoordinatorPhase.Locked,
            CoordinatorPhase.Waiting => free == 1 ? CoordinatorPhase.Waiting : CoordinatorPhase.Locking,
            CoordinatorPhase.Locking => CoordinatorPhase.Yielding,
            CoordinatorPhase.Yielding => CoordinatorPhase.Waiting,
            CoordinatorPhase.Staging => CoordinatorPhase.Committing,
            CoordinatorPhase.Committing => CoordinatorPhase.Applying,
            _ => CoordinatorPhase.Forgetting,
        };
        _busy = next == CoordinatorPhase.Locking ? _holds.Length
            : next == CoordinatorPhase.Waiting ? _holds.AsSpan().IndexOf(Hold.Free) : _busy;
        Begin(next);
    }

    private void Begin(CoordinatorPhase phase) => (Phase, _cursor, _hasFailed) = (phase, 0, false);
}
