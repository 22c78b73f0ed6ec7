using System.Runtime.InteropServices;

namespace Synod.Objects.RocksDb.Native;

/// <summary>
/// An object of RocksDB. A disposed object is destroyed only after its running calls, and after the objects that depend
/// on it. Later calls throw. So no order of disposal frees memory that RocksDB still uses.
/// </summary>
internal sealed class RocksDbHandle : SafeHandle
{
    private readonly Action<nint> _destroy;
    private readonly RocksDbHandle[] _needed;

    /// <param name="pointer">The object.</param>
    /// <param name="destroy">Frees it.</param>
    /// <param name="needed">The objects that it points to.</param>
    public RocksDbHandle(nint pointer, Action<nint> destroy, params RocksDbHandle[] needed)
        : base(0, ownsHandle: true)
    {
        (_destroy, _needed) = (destroy, needed);
        foreach (var other in needed)
        {
            var isAdded = false;
            other.DangerousAddRef(ref isAdded);
        }
        SetHandle(pointer);
    }

    /// <inheritdoc/>
    public override bool IsInvalid => handle == 0;

    /// <inheritdoc/>
    protected override bool ReleaseHandle()
    {
        _destroy(handle);
        foreach (var other in _needed)
        {
            other.DangerousRelease();
        }
        return true;
    }
}
