using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>
/// Limits the bytes of the requests that one transaction or recovery has in progress. Each step writes the whole value
/// of its register. Hundreds of long ones in one turn would fill the journal and the links, and other clients
/// would wait.
/// </summary>
internal sealed class StepWindow(TransactionExchange exchange)
{
    /// <summary>A read needs no journal, so a window has room for so many times as many bytes of them.</summary>
    private const int ReadFactor = 4;

    private long _bytes;
    private int _heavySteps;

    /// <summary>By how much the last changes have exceeded their estimate, on average. Null before the first.</summary>
    private int? _growth;

    public bool HasRoom => _heavySteps == 0 && _bytes < exchange.Options.StepBytesMax;

    /// <summary>Counts a step before it is sent.</summary>
    public StepRequest Add(StepRequest step)
    {
        step.KnownBytes = Math.Max(exchange.LengthOf(step.Key.Span), step.CreatedBytes) + step.Change.Length;
        _bytes += step.CountedBytes = step.KnownBytes + (step.Computes ? _growth ?? 0 : 0);
        if (step.IsHeavy)
        {
            _heavySteps++;
        }
        return step;
    }

    /// <summary>Counts a read before it is sent.</summary>
    public StepRead Add(StepRead read)
    {
        _bytes += read.CountedBytes = exchange.LengthOf(read.Key.Span) / ReadFactor;
        return read;
    }

    public void Remove(RegisterRequest ended)
    {
        _bytes -= (ended as StepRead)?.CountedBytes ?? (ended as StepRequest)?.CountedBytes ?? 0;
        if (ended is StepRequest { IsHeavy: true })
        {
            _heavySteps--;
        }
        if (ended is StepRequest { Computes: true } step)
        {
            // A short change can create a long value. The next changes of its transaction probably do the same.
            var growth = Math.Max(0, exchange.LengthOf(step.Key.Span) - step.KnownBytes);
            _growth = _growth is { } average ? average + ((growth - average) / 4) : growth;
        }
    }
}
