namespace Synod.Paxos.Transactions;

/// <summary>
/// Ends one transaction by the phases of <see cref="TransactionRecovery"/>, and decides which registers get the step of
/// each phase. All registers that wait for the transaction share it. Otherwise each of them would apply all writes.
/// </summary>
/// <param name="primary">The key of the transaction's primary register.</param>
internal sealed class RecoveryCoordinator(Value primary)
{
    private static readonly Comparer<Value> s_keyOrder =
        Comparer<Value>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span));

    /// <summary>The other registers in which an intent was found before the primary was asked.</summary>
    private readonly SortedSet<Value> _covered = new(s_keyOrder);

    /// <summary>Those in which one was found since. They need another question.</summary>
    private readonly SortedSet<Value> _found = new(s_keyOrder);

    /// <summary>The registers that still get the step of this phase.</summary>
    private readonly Queue<Value> _due = new([primary]);

    /// <summary>The registers whose lists of keys are not read yet.</summary>
    private readonly Queue<Value> _lists = new();

    /// <summary>Done, or the answer that ends this phase.</summary>
    private StepAnswer _answer;

    public RecoveryPhase Phase { get; private set; }

    /// <summary>The number of steps without an answer.</summary>
    public int Awaited { get; private set; }

    /// <summary>Adds a register in which the host has seen an intent. That value can be old, or not chosen.</summary>
    public void Add(Value key)
    {
        if (key != primary && !_covered.Contains(key))
        {
            _found.Add(key);
        }
    }

    /// <summary>Takes the next step to send. The host answers each one once, with <see cref="Take"/>.</summary>
    /// <returns>False if the recovery waits for answers, or has ended.</returns>
    public bool TryNext(out StepKind kind, out Value key)
    {
        while (Phase != RecoveryPhase.Ended)
        {
            if (_answer == StepAnswer.Done && TryTakeDue(out kind, out key))
            {
                Awaited++;
                return true;
            }
            if (Awaited > 0)
            {
                break;
            }
            Advance();
        }
        (kind, key) = (default, default);
        return false;
    }

    /// <summary>Takes the answer to a step.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="keys">
    /// The keys in the commit record that a Release has found, or in the list that an Inspect has read. A list is empty
    /// if its intent is gone. Then another recovery has applied all writes.
    /// </param>
    /// <param name="areLists">Whether these are the keys of lists, which name the registers with a write.</param>
    public void Take(StepAnswer answer, IEnumerable<Value> keys, bool areLists)
    {
        Check.That(Awaited-- > 0);
        _answer = answer == StepAnswer.Done ? _answer : answer;
        foreach (var key in keys)
        {
            (areLists ? _lists : _due).Enqueue(key);
        }
    }

    /// <summary>Writes the state as canonical bytes, for the explorer.</summary>
    public void WriteState(StateWriter writer)
    {
        writer.WriteBytes([(byte)Phase, (byte)_answer]);
        writer.WriteNumber((ulong)Awaited);
        foreach (var keys in (IReadOnlyCollection<Value>[])[_covered, _found, _due, _lists])
        {
            writer.WriteNumber((ulong)keys.Count);
            foreach (var key in keys)
            {
                writer.Write(key);
            }
        }
    }

    /// <summary>Loads a state that <see cref="WriteState"/> wrote into a new recovery.</summary>
    public void ReadState(ref StateReader reader)
    {
        var head = reader.ReadBytes().Span;
        (Phase, _answer, Awaited) = ((RecoveryPhase)head[0], (StepAnswer)head[1], (int)reader.ReadNumber());
        _due.Clear();
        Action<Value>[] adds = [key => _covered.Add(key), key => _found.Add(key), _due.Enqueue, _lists.Enqueue];
        foreach (var add in adds)
        {
            for (var count = reader.ReadNumber(); count > 0; count--)
            {
                add(new Value(reader.ReadBytes().ToArray()));
            }
        }
    }

    private bool TryTakeDue(out StepKind kind, out Value key)
    {
        kind = TransactionRecovery.StepOf(Phase);
        if (_due.TryDequeue(out key))
        {
            if (Phase == RecoveryPhase.Deciding)
            {
                // These intents prove that the primary was locked before this question. Without such a proof, the
                // question can precede that lock, and the transaction can still commit.
                _covered.UnionWith(_found);
                _found.Clear();
            }
            return true;
        }
        if (Phase == RecoveryPhase.Releasing && _covered.Count > 0)
        {
            return _covered.Remove(key = _covered.Min);
        }

        // One list at a time, so that only its keys are in memory.
        kind = StepKind.Inspect;
        return Phase == RecoveryPhase.Applying && Awaited == 0 && _lists.TryDequeue(out key);
    }

    private void Advance()
    {
        var asksAgain = Phase == RecoveryPhase.Releasing && _answer == StepAnswer.Done && _found.Count > 0;
        Phase = asksAgain ? RecoveryPhase.Deciding : TransactionRecovery.Next(Phase, _answer);
        _answer = StepAnswer.Done;
        if (Phase is RecoveryPhase.Deciding or RecoveryPhase.Forgetting)
        {
            _due.Enqueue(primary);
        }
    }
}
