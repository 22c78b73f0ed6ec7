namespace Synod.Node.Machines;

/// <summary>A token that is cancelled after a time on the machine's clock, or together with another one.</summary>
internal sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly CancellationTokenRegistration _outer;

    public Deadline(Machine machine, TimeSpan time, CancellationToken outer)
    {
        _source = new CancellationTokenSource(time, machine.Time);
        _outer = outer.Register(_source.Cancel);
    }

    public CancellationToken Token => _source.Token;

    public void Cancel() => _source.Cancel();

    public void Dispose()
    {
        _outer.Dispose();
        _source.Dispose();
    }
}
