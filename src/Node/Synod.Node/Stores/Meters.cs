using System.Diagnostics.Metrics;

namespace Synod.Node.Stores;

/// <summary>The meters of one node. Any thread may add one.</summary>
/// <param name="scope">Distinguishes the nodes of a process.</param>
internal sealed class Meters(object scope) : IDisposable
{
    private readonly List<Meter> _meters = [];
    private bool _isDisposed;

    public Meter Create(string name)
    {
        var meter = new Meter(new MeterOptions(name) { Scope = scope });
        lock (_meters)
        {
            _meters.Add(meter);
            if (_isDisposed)
            {
                meter.Dispose(); // A store was added while the node stops.
            }
        }
        return meter;
    }

    public void Dispose()
    {
        lock (_meters)
        {
            _isDisposed = true;
            _meters.ForEach(static meter => meter.Dispose());
        }
    }
}
