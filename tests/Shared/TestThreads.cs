using System.Runtime.CompilerServices;

namespace Synod.Testing;

/// <summary>
/// Tests that block run on the same thread pool as the servers that they wait for. The pool adds threads only slowly,
/// and on a busy machine hardly at all, so an answer could take seconds.
/// </summary>
internal static class TestThreads
{
    private const int WorkersMin = 16;

    [ModuleInitializer]
    internal static void Provide()
    {
        ThreadPool.GetMinThreads(out var workers, out var ports);
        ThreadPool.SetMinThreads(Math.Max(workers, WorkersMin), ports);
    }
}
