using Synod.Engine.Log;

namespace Synod.Engine.Core;

/// <summary>Tells the observer once when the disk becomes full or has space again, and of each damage.</summary>
internal sealed class JournalAlarms(LogHost host, INodeObserver observer)
{
    private string? _space;
    private string? _damage;

    public void Report()
    {
        if (host.NoSpace != _space)
        {
            _space = host.NoSpace;
            observer.Space(_space);
        }
        if (host.Damaged is { } damage && damage != _damage)
        {
            _damage = damage;
            observer.Damage(damage);
        }
    }
}
