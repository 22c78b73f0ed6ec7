using Synod.Simulation.Disk;

namespace Synod.Simulation.WholeNodes.Files;

/// <summary>A directory of a machine. An entry is a file, a file without syncs, or a directory.</summary>
internal sealed class SimulatedDirectory(SimulatedMedium medium)
{
    private readonly SortedList<string, object> _others = new(StringComparer.Ordinal);

    /// <summary>The files that are written with syncs.</summary>
    public SimulatedMedium Medium => medium;

    /// <summary>When its files were created. A snapshot keeps that, and a copy of the files does not.</summary>
    public long Birth { get; set; }

    /// <summary>The process that has locked it, or null.</summary>
    public LockedFiles? Owner { get; set; }

    public IEnumerable<string> FileNames => medium.Names
        .Concat(_others.Where(static e => e.Value is SimulatedUnsyncedFile).Select(static e => e.Key))
        .Order(StringComparer.Ordinal);

    public IEnumerable<string> DirectoryNames =>
        _others.Where(static e => e.Value is SimulatedDirectory).Select(static e => e.Key);

    /// <summary>This directory, and all below it.</summary>
    public IEnumerable<SimulatedDirectory> Tree =>
        _others.Values.OfType<SimulatedDirectory>().SelectMany(static below => below.Tree).Prepend(this);

    public long Bytes => Tree.Sum(static directory => directory.Medium.UsedBytes);

    /// <summary>The entry with a name, or null.</summary>
    public object? this[string name]
    {
        get => _others.GetValueOrDefault(name) ?? (medium.Exists(name) ? medium.Cache(name) : null);
        set
        {
            _others.Remove(name);
            medium.Remove(name);
            if (value is FileImage file)
            {
                medium.PutWhole(name, file);
            }
            else if (value is not null)
            {
                _others[name] = value;
            }
        }
    }

    public void EndProcess(bool losesPower)
    {
        Owner = null;
        (losesPower ? (Action)medium.LosePower : medium.KillProcess)();
        foreach (var entry in _others.Values)
        {
            (entry as SimulatedDirectory)?.EndProcess(losesPower);
            (losesPower ? entry as SimulatedUnsyncedFile : null)?.LosePower();
        }
    }

    public SimulatedDirectory Clone()
    {
        var copy = new SimulatedDirectory(medium.Clone()) { Birth = Birth };
        foreach (var (name, entry) in _others)
        {
            copy[name] = entry is SimulatedDirectory below ? below.Clone() : ((SimulatedUnsyncedFile)entry).Clone();
        }
        return copy;
    }
}
