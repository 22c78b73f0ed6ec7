using Synod.Node.Machines;
using Synod.Simulation.Disk;
using Synod.Simulation.Nodes;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Storage.Disks;

namespace Synod.Simulation.WholeNodes.Files;

/// <summary>
/// A directory that a process has locked. Its handles keep files open as long as those of the real disk do, because
/// Windows replaces no file that is open.
/// </summary>
internal sealed class LockedFiles(string path, SimulatedDirectory directory, NodeDisk disk, SimulatedProcess process)
    : IDataFiles
{
    private readonly List<Handle> _handles = [];

    public string Path => path;

    private bool IsOpen => directory.Owner == this;

    private DiskConditions Conditions => process.Host.ConditionsOf(path);

    public bool HoldsOpen(string name) => _handles.Exists(handle => handle.OpenFiles.Contains(name));

    public IDisk OpenDisk()
    {
        _handles.Add(new Handle(this, directory.Medium, process));
        return _handles[^1];
    }

    public IUnsyncedFile OpenUnsynced(string name, int bytes)
    {
        if (directory[name] is not SimulatedUnsyncedFile file)
        {
            directory[name] = file = new SimulatedUnsyncedFile(new byte[bytes]);
        }
        return new BlockingFile(file, process, Conditions);
    }

    public void Dispose()
    {
        if (IsOpen)
        {
            _handles.ForEach(static handle => handle.CompleteAll());
            directory.Medium.KillProcess();
            directory.Owner = null;
        }
    }

    private DiskFault FaultOf(in DiskRequest request)
    {
        if (Conditions.FailsWrites && request.Operation == DiskOperation.WriteAndSync)
        {
            return DiskFault.WriteFails;
        }
        var replaces = request.Operation
            is DiskOperation.CreateZeroFilled or DiskOperation.ReplaceWhole or DiskOperation.FinishAside;
        var grows = request.Operation == DiskOperation.CreateZeroFilled ? request.Length
            : request.Operation == DiskOperation.WriteAndSync ? 0
            : request.Bytes.Length;
        if (replaces && process.Host.World.Options.IsWindows && HoldsOpen(request.Name))
        {
            process.Host.World.Verdicts.Add("windows", $"{process.Host} replaces the open {path}/{request.Name}");
            return DiskFault.WriteFails;
        }
        if (replaces)
        {
            disk.Sync(directory);
        }
        return grows == 0 || disk.HasRoomFor(grows) ? DiskFault.None : DiskFault.NoSpace;
    }

    /// <summary>See <see cref="DiskConditions.BlocksWrites"/>.</summary>
    private sealed class BlockingFile(IUnsyncedFile file, SimulatedProcess process, DiskConditions conditions)
        : IUnsyncedFile
    {
        public int Read(Span<byte> into) => file.Read(into);

        public string? Write(long offset, ReadOnlySpan<byte> bytes)
        {
            if (conditions.BlocksWrites && process.CurrentActor is TimedActor actor)
            {
                actor.WaitForDisk(conditions);
            }
            return file.Write(offset, bytes);
        }
    }

    /// <summary>
    /// A request takes time, and wakes the actor that has made it. A caller that blocks gets its result at once.
    /// </summary>
    private sealed class Handle : IDisk, IDiskProcess
    {
        private readonly LockedFiles _files;
        private readonly SimulatedProcess _process;
        private readonly SimulatedDisk _atOnce;
        private readonly SimulatedDisk _timed;
        private IActor? _owner;

        public Handle(LockedFiles files, SimulatedMedium medium, SimulatedProcess process)
        {
            (_files, _process) = (files, process);
            var host = process.Host;
            _atOnce = medium.Open();
            _timed = new DiskSchedule(host.World.Scheduler, files.Conditions, host.Chance, host.Index)
                .Open(medium, this);
            _atOnce.FaultOf = _timed.FaultOf = request => files.FaultOf(request);
        }

        public HashSet<string> OpenFiles { get; } = [];

        public bool IsDead => !_files.IsOpen;

        public bool HadDiskFault { get; set; }

        public IReadOnlyList<string> List() => _atOnce.List();

        public long LengthOf(string name) => _atOnce.LengthOf(Open(name));

        public int Read(string name, long offset, Span<byte> into)
        {
            var count = _atOnce.Read(Open(name), offset, into);
            _process.Host.Disk.ReadBytes += count;
            return count;
        }

        public bool? IsOnMedium(string name, long offset, ReadOnlySpan<byte> bytes) =>
            _process.Host.World.Options.IsWindows ? null : _atOnce.IsOnMedium(Open(name), offset, bytes);

        public void DropCache(string name) => Open(name);

        public void Close(string name) => OpenFiles.Remove(name);

        public void Submit(in DiskRequest request)
        {
            _process.MayEnd();
            _process.Host.Disk.WrittenBytes += request.Bytes.Length;
            Close(request.Name);
            _owner = _process.CurrentActor;
            (_process.Blocks(request.Operation) ? _atOnce : _timed).Submit(request);
            if (request.Operation is DiskOperation.WriteAndSync or DiskOperation.CreateZeroFilled)
            {
                Open(request.Name);
            }
        }

        public bool TryTakeCompletion(out DiskCompletion completion) =>
            _atOnce.TryTakeCompletion(out completion) || _timed.TryTakeCompletion(out completion);

        public void Requested(in DiskRequest request)
        {
        }

        public void Completed(SimulatedDisk disk) => _owner?.Wake();

        public void CompleteAll()
        {
            while (_timed.CompleteOne())
            {
            }
        }

        private string Open(string name)
        {
            OpenFiles.Add(name);
            return name;
        }
    }
}
