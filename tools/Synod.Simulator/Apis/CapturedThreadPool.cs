using System.Reflection;
using Synod.Simulation.Time;

namespace Synod.Simulator.Apis;

/// <summary>
/// Runs the continuations of the APIs on the simulator's thread, after the event that has caused them. The APIs
/// continue on the thread pool, whose order no seed decides.
/// </summary>
/// <remarks>
/// A thread of the pool puts continuations into a queue of its own, from which other threads steal. This class gives
/// the thread a queue that the others do not know. .NET has no public way to do that, so it uses reflection. If a
/// runtime changes these members, or if work reaches another thread, the run fails with an exception.
/// </remarks>
internal sealed class CapturedThreadPool
{
    private const BindingFlags Any =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly Type Locals = TypeOf("ThreadPoolWorkQueueThreadLocals");
    private static readonly FieldInfo LocalsOfThread = FieldOf(Locals, "threadLocals");
    private static readonly Action<Task, Thread?> Execute =
        MethodOf(typeof(Task), "ExecuteDirectly").CreateDelegate<Action<Task, Thread?>>();

    /// <summary>It flows with all work of a world, and so notices when that work begins on a thread.</summary>
    private static readonly AsyncLocal<CapturedThreadPool> Owner = new(static change => change.CurrentValue?.Entered());

    private readonly int _thread = Environment.CurrentManagedThreadId;
    private readonly object _locals;
    private readonly Func<object?> _takeNewest;
    private readonly Stack<object> _oldestFirst = new();
    private volatile string? _escape;

    private CapturedThreadPool()
    {
        _locals = Activator.CreateInstance(Locals, FieldOf(typeof(ThreadPool), "s_workQueue").GetValue(null))!;
        var queue = FieldOf(Locals, "workStealingQueue").GetValue(_locals)!;
        MethodOf(TypeOf("ThreadPoolWorkQueue+WorkStealingQueueList"), "Remove").Invoke(null, [queue]);
        _takeNewest = MethodOf(queue.GetType(), "LocalPop").CreateDelegate<Func<object?>>(queue);
    }

    /// <summary>Runs a world on a thread of the pool, because the APIs leave any other thread.</summary>
    public static void Run(Scheduler scheduler, Action world) =>
        Task.Run(() => new CapturedThreadPool().RunHere(scheduler, world)).GetAwaiter().GetResult();

    private static Type TypeOf(string name) =>
        typeof(ThreadPool).Assembly.GetType($"System.Threading.{name}", throwOnError: true)!;

    private static FieldInfo FieldOf(Type type, string name) =>
        type.GetField(name, Any) ?? throw new MissingFieldException(type.Name, name);

    private static MethodInfo MethodOf(Type type, string name) =>
        type.GetMethod(name, Any) ?? throw new MissingMethodException(type.Name, name);

    private static void RunItem(object? item)
    {
        if (item is Task task)
        {
            Execute(task, null);
        }
        else
        {
            ((IThreadPoolWorkItem)item!).Execute();
        }
    }

    private void RunHere(Scheduler scheduler, Action world)
    {
        var formerLocals = LocalsOfThread.GetValue(null);
        var formerContext = SynchronizationContext.Current;
        LocalsOfThread.SetValue(null, _locals);
        SynchronizationContext.SetSynchronizationContext(null);
        Owner.Value = this;
        scheduler.AfterEvent = RunQueued;
        try
        {
            world();
        }
        finally
        {
            scheduler.AfterEvent = null;
            while (_takeNewest() is not null)
            {
                // The finalizer of the queue would pass the rest to the real pool.
            }
            SynchronizationContext.SetSynchronizationContext(formerContext);
            LocalsOfThread.SetValue(null, formerLocals);
        }
        if (_escape is { } escape)
        {
            throw new InvalidOperationException($"Work of an API has left the simulator's thread: {escape}");
        }
    }

    private void RunQueued()
    {
        while (true)
        {
            while (_takeNewest() is { } newest)
            {
                _oldestFirst.Push(newest);
            }
            if (_oldestFirst.Count == 0)
            {
                return;
            }
            while (_oldestFirst.TryPop(out var item))
            {
                // An item expects its caller to restore the execution context.
                ExecutionContext.Run(ExecutionContext.Capture()!, RunItem, item);
            }
        }
    }

    private void Entered()
    {
        if (Environment.CurrentManagedThreadId != _thread)
        {
            _escape ??= Environment.StackTrace;
        }
    }
}
