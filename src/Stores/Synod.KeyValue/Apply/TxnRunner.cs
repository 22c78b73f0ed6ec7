using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Apply;

/// <summary>
/// Executes transactions in three steps. First it evaluates all comparisons, nested ones included, against the
/// unchanged store. Then it validates the operations that the comparisons select. Then it executes them, and none of
/// them can fail. A transaction is therefore atomic and has the same result on every replica.
/// </summary>
internal sealed class TxnRunner(KeySpace space, OperationRunner operations)
{
    // For each selected transaction, in the order of the command: whether its comparisons hold.
    private bool[] _branches = new bool[8];
    private int _branchCount;
    private int _nextBranch;

    // The selected puts and deletions that have not run yet.
    private int _writesLeft;
    private ComparisonScan? _scan;

    /// <summary>Executes a valid transaction.</summary>
    /// <param name="body">The reader, positioned after the kind of the command.</param>
    /// <param name="wantOutcome">Whether to create an outcome.</param>
    /// <param name="error">Why the transaction was refused, or None. A refused transaction changes nothing.</param>
    /// <param name="scan">For a transaction that only reads: its comparisons. If they pause, nothing else runs.</param>
    public StoreOutcome? Run(CommandReader body, bool wantOutcome, out StoreError error, ComparisonScan? scan)
    {
        (_branchCount, _writesLeft, _scan) = (0, 0, scan);
        var reader = body;
        ChooseBranch(ref reader);
        if (scan is { IsPaused: true })
        {
            error = StoreError.None;
            return null;
        }

        // Puts are checked before ranges. This decides which error is returned when both are invalid.
        reader = body;
        _nextBranch = 0;
        error = Validate(ref reader, CommandKind.Put);
        if (error == StoreError.None)
        {
            reader = body;
            _nextBranch = 0;
            error = Validate(ref reader, CommandKind.Range);
        }
        if (error != StoreError.None)
        {
            return null;
        }
        reader = body;
        _nextBranch = 0;
        return CarryOut(ref reader, wantOutcome);
    }

    private void ChooseBranch(ref CommandReader reader)
    {
        var shape = reader.Txn();
        var holds = true;
        for (var index = 0; index < shape.Comparisons; index++)
        {
            var comparison = reader.Compare();
            holds = holds && (_scan?.Holds(in comparison) ?? ComparisonEvaluator.Holds(space, in comparison));
        }
        if (_branchCount == _branches.Length)
        {
            Array.Resize(ref _branches, _branchCount * 2);
        }
        _branches[_branchCount++] = holds;
        for (var index = 0; index < shape.Success + shape.Failure; index++)
        {
            var kind = reader.Kind();
            var chosen = index < shape.Success == holds;
            _writesLeft += chosen && kind is CommandKind.Put or CommandKind.DeleteRange ? 1 : 0;
            if (chosen && kind == CommandKind.Txn)
            {
                ChooseBranch(ref reader);
            }
            else
            {
                Skip(ref reader, kind);
            }
        }
    }

    private StoreError Validate(ref CommandReader reader, CommandKind validated)
    {
        var shape = OpenChosen(ref reader, out var holds);
        for (var index = 0; index < shape.Success + shape.Failure; index++)
        {
            var kind = reader.Kind();
            var chosen = index < shape.Success == holds;
            var error = StoreError.None;
            if (chosen && kind == CommandKind.Txn)
            {
                error = Validate(ref reader, validated);
            }
            else if (chosen && kind == validated)
            {
                error = kind == CommandKind.Put
                    ? operations.Validate(reader.Put(), inTxn: true)
                    : operations.Validate(reader.Range(), _scan?.Point);
            }
            else
            {
                Skip(ref reader, kind);
            }
            if (error != StoreError.None)
            {
                return error;
            }
        }
        return StoreError.None;
    }

    private TxnOutcome? CarryOut(ref CommandReader reader, bool wantOutcome)
    {
        var shape = OpenChosen(ref reader, out var holds);
        var responses = wantOutcome ? new StoreOutcome[holds ? shape.Success : shape.Failure] : null;
        var next = 0;
        for (var index = 0; index < shape.Success + shape.Failure; index++)
        {
            var kind = reader.Kind();
            if (index < shape.Success != holds)
            {
                Skip(ref reader, kind);
                continue;
            }
            var response = CarryOut(ref reader, kind, wantOutcome);
            if (responses is not null && response is not null)
            {
                responses[next++] = response;
            }
        }
        var revision = _scan?.Point.Revision ?? space.VisibleRevision;
        return responses is null ? null : new TxnOutcome(revision, holds, responses);
    }

    private StoreOutcome? CarryOut(ref CommandReader reader, CommandKind kind, bool wantOutcome)
    {
        _writesLeft -= kind is CommandKind.Put or CommandKind.DeleteRange ? 1 : 0;
        switch (kind)
        {
            case CommandKind.Put:
                return operations.Put(reader.Put(), wantOutcome);
            case CommandKind.DeleteRange:
                return operations.Delete(reader.DeleteRange(), wantOutcome);
            case CommandKind.Range:
                return operations.Range(reader.Range(), wantOutcome, isBeforeWrites: _writesLeft > 0, _scan?.Point);
            default:
                return CarryOut(ref reader, wantOutcome);
        }
    }

    private TxnShape OpenChosen(ref CommandReader reader, out bool holds)
    {
        var shape = reader.Txn();
        for (var index = 0; index < shape.Comparisons; index++)
        {
            reader.Compare();
        }
        holds = _branches[_nextBranch++];
        return shape;
    }

    private static void Skip(ref CommandReader reader, CommandKind kind)
    {
        switch (kind)
        {
            case CommandKind.Put:
                reader.Put();
                break;
            case CommandKind.DeleteRange:
                reader.DeleteRange();
                break;
            case CommandKind.Range:
                reader.Range();
                break;
            default:
                SkipTxn(ref reader);
                break;
        }
    }

    private static void SkipTxn(ref CommandReader reader)
    {
        var shape = reader.Txn();
        for (var index = 0; index < shape.Comparisons; index++)
        {
            reader.Compare();
        }
        for (var index = 0; index < shape.Success + shape.Failure; index++)
        {
            Skip(ref reader, reader.Kind());
        }
    }
}
