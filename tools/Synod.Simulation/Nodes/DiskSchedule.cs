using Synod.Paxos;
using Synod.Simulation.Disk;
using Synod.Simulation.Time;
using Synod.Storage.Disks;

namespace Synod.Simulation.Nodes;

/// <summary>The process that has opened a disk.</summary>
internal interface IDiskProcess
{
    /// <summary>The process has ended, so it gets no completions.</summary>
    bool IsDead { get; }

    /// <summary>A disk fault was put into this process: the node may stop because of it.</summary>
    bool HadDiskFault { get; set; }

    /// <summary>A request comes to the disk.</summary>
    void Requested(in DiskRequest request);

    /// <summary>A request on this handle is complete.</summary>
    void Completed(SimulatedDisk disk);
}

/// <summary>
/// Opens handles on a machine's disk. Their requests complete when <see cref="DiskConditions"/> say so.
/// </summary>
internal sealed class DiskSchedule(Scheduler scheduler, DiskConditions conditions, Chance chance, int machine)
{
    public SimulatedDisk Open(SimulatedMedium medium, IDiskProcess process)
    {
        var disk = medium.Open();
        disk.CompletesByHand = true;
        disk.FaultOf = request =>
        {
            var fault = conditions.TakeFault(request);
            process.HadDiskFault |= fault != DiskFault.None && request.Operation == DiskOperation.WriteAndSync;
            return fault;
        };
        var last = scheduler.Now;
        var lastBeside = scheduler.Now;
        disk.OnSubmit = request =>
        {
            process.Requested(request);
            var done = conditions.DoneAt(scheduler.Now, chance);
            if (request.Operation >= DiskOperation.Delete)
            {
                done = done > lastBeside ? done : new(lastBeside.Nanoseconds + 1);
                lastBeside = done;
            }
            else if (request.Operation != DiskOperation.CreateZeroFilled)
            {
                // One handle carries its requests out in order.
                done = done > last ? done : new(last.Nanoseconds + 1);
                last = done;
            }
            scheduler.Note(TraceKind.DiskAsked, (ulong)machine, (ulong)request.Operation);
            CompleteAt(done, process, disk, request.Id, request.Operation);
        };
        return disk;
    }

    private void CompleteAt(Instant at, IDiskProcess process, SimulatedDisk disk, ulong id, DiskOperation operation) =>
        scheduler.At(at, () => Complete(process, disk, id, operation));

    /// <summary>
    /// Completes one request. After a stall the calls can come in another order than the requests, so each completes the
    /// oldest request of its kind. Otherwise a request whose turn another one has taken would never complete.
    /// </summary>
    private void Complete(IDiskProcess process, SimulatedDisk disk, ulong request, DiskOperation operation)
    {
        if (process.IsDead)
        {
            return;
        }
        if (conditions.IsFrozen)
        {
            CompleteAt(scheduler.Now + DiskConditions.FrozenPoll, process, disk, request, operation);
            return;
        }
        if (conditions.StalledUntil > scheduler.Now)
        {
            var done = conditions.StalledUntil + chance.Between(conditions.SyncLeast, conditions.SyncMost);
            CompleteAt(done, process, disk, request, operation);
            return;
        }
        if (operation >= DiskOperation.Delete)
        {
            disk.CompleteOneBeside();
        }
        else if (operation == DiskOperation.CreateZeroFilled)
        {
            var underWay = disk.UnderWay;
            disk.Complete(Enumerable.Range(0, underWay.Count).First(i => underWay[i].Id == request));
        }
        else
        {
            disk.CompleteOne();
        }
        scheduler.Note(TraceKind.DiskDone, (ulong)machine, request);
        process.Completed(disk);
    }
}
