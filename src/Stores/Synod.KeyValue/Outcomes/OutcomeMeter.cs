using Synod.KeyValue.Apply;
using Synod.KeyValue.Versions;
using Synod.Storage.Values;

namespace Synod.KeyValue.Outcomes;

/// <summary>
/// Counts the bytes that one outcome copies. Above the limit nothing more is copied, and the outcome is an error. The
/// limit never affects what a command changes, because replicas can have different limits.
/// </summary>
internal sealed class OutcomeMeter
{
    /// <summary>The size of the objects and references for each key.</summary>
    private const int KeyOverheadBytes = 160;

    /// <summary>Above this size an outcome also names its versions, so that its answer needs no further copy.</summary>
    private const int LargeBytes = 32 * 1024;

    /// <summary>The most versions that one outcome names. It limits the time of a transaction.</summary>
    private const int NamedMax = 16 * 1024 * 1024;

    /// <summary>The copies for a caller that can read named versions. They take some milliseconds.</summary>
    private const int CopiesBesideNamesMax = 4 << 20;

    private readonly VersionList _ofOperation = new();
    private long _taken;
    private long _takenMax = long.MaxValue;
    private long _named;
    private long _stepsBefore;

    /// <summary>The most bytes that one outcome may copy.</summary>
    public long BytesMax { get; set; } = long.MaxValue;

    /// <summary>Whether the outcome is too large.</summary>
    public bool IsExceeded { get; private set; }

    /// <summary>Whether all versions so far are named.</summary>
    public bool HasNamedAll { get; private set; }

    /// <summary>Whether the outcome is given up, because its reads need too much work.</summary>
    public bool IsOverworked { get; private set; }

    /// <summary>Why the outcome lacks a value, or null.</summary>
    public DamagedValueException? Damage { get; private set; }

    /// <summary>The size of the copy of a key.</summary>
    public static long SizeOf(int keyBytes, int valueBytes) => KeyOverheadBytes + keyBytes + valueBytes;

    /// <summary>Starts to count for a new outcome.</summary>
    /// <param name="steps">The <see cref="VersionTable.Steps"/> so far.</param>
    /// <param name="readsNames">Whether the caller reads the named versions of an outcome that is too large.</param>
    public void Begin(long steps, bool readsNames)
    {
        (_stepsBefore, IsOverworked) = (steps, false);
        (_taken, _takenMax) = (0, readsNames ? Math.Min(BytesMax, CopiesBesideNamesMax) : BytesMax);
        IsExceeded = false;
        Damage = null;
        _named = 0;
        _ofOperation.Clear(); // A read that could not open a file has left its versions.
        HasNamedAll = true;
    }

    /// <summary>
    /// Treats the outcome as too large, because a copy failed for lack of memory. The command itself continues.
    /// </summary>
    public void Refuse() => IsExceeded = true;

    /// <summary>Gives up the outcome, because one of its values is damaged. The command itself continues.</summary>
    public void Refuse(DamagedValueException damage) => (Damage, IsExceeded, HasNamedAll) = (damage, true, false);

    /// <summary>Gives up the outcome for its work. The command itself continues.</summary>
    public void RefuseWork() => (IsOverworked, IsExceeded, HasNamedAll) = (true, true, false);

    /// <summary>The <see cref="StoreWork"/> since <see cref="Begin"/>, with the copies.</summary>
    public long WorkAt(long steps) => steps - _stepsBefore + (Math.Min(_taken, BytesMax) / StoreWork.BytesPerStep);

    /// <summary>Counts bytes. Returns whether they may be copied.</summary>
    public bool TryTake(long bytes)
    {
        _taken += bytes;
        IsExceeded |= _taken > _takenMax;
        return !IsExceeded;
    }

    /// <summary>Notes a version that the current operation returns.</summary>
    public void Name(uint version)
    {
        HasNamedAll &= ++_named <= Math.Min(NamedMax, BytesMax / sizeof(uint));
        try
        {
            if (HasNamedAll)
            {
                _ofOperation.Add(version);
            }
        }
        catch (OutOfMemoryException)
        {
            HasNamedAll = false;
        }
    }

    /// <summary>Ends an operation. Returns its versions if the outcome is large, and null otherwise.</summary>
    public OutcomeVersions? TakeVersions(bool withoutValues = false)
    {
        try
        {
            return _ofOperation.Count > 0 && HasNamedAll && (IsExceeded || _taken > LargeBytes)
                ? new(_ofOperation.All.ToArray(), withoutValues)
                : null;
        }
        catch (OutOfMemoryException)
        {
            HasNamedAll = false;
            return null;
        }
        finally
        {
            _ofOperation.Clear();
        }
    }
}
