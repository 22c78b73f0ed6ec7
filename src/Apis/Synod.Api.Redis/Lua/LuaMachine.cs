using Synod.Api.Redis.Lua.Compiler;

namespace Synod.Api.Redis.Lua;

/// <summary>
/// Executes instructions. Each costs at least one step, and all intermediate values are on the stack.
/// </summary>
internal static class LuaMachine
{
    /// <summary>Runs the call that has just begun, until it ends.</summary>
    public static void Run(LuaState lua)
    {
        var (depth, work) = (lua.Depth, lua.Work);
        while (lua.Failure is null && lua.Depth >= depth)
        {
            var frame = lua.Frame;
            var (code, start) = (frame.Closure!.Prototype.Code, frame.Base);
            for (var isRunning = true; isRunning;)
            {
                work.Spend(1);
                ref readonly var next = ref code[frame.Next++];
                switch (next.Op)
                {
                    case Op.Constant:
                        lua.Push(next.Constant);
                        break;
                    case Op.Local:
                        lua.Push(lua[start + next.A]);
                        break;
                    case Op.SetLocal:
                        lua[start + next.A] = lua.Pop();
                        break;
                    case Op.SetTop:
                        lua.SetTop(start + next.A);
                        break;
                    case Op.JumpOut:
                        lua.SetTop(start + next.B);
                        frame.Next = next.A;
                        break;
                    case Op.Jump:
                        frame.Next = next.A;
                        break;
                    case Op.JumpIfFalse:
                        frame.Next = lua.Pop().IsTrue ? frame.Next : next.A;
                        break;
                    case Op.And or Op.Or:
                        if (lua[lua.Top - 1].IsTrue == (next.Op == Op.Or))
                        {
                            frame.Next = next.A;
                        }
                        else
                        {
                            lua.Pop();
                        }
                        break;
                    case Op.ForNext:
                        frame.Next = TryCount(lua, start + next.B) ? frame.Next : next.A;
                        break;
                    case Op.ForTest:
                        lua[start + next.B + 2] = lua[start + next.B + 3];
                        frame.Next = lua[start + next.B + 2].IsNil ? next.A : frame.Next;
                        break;
                    case Op.TailCall when lua[start + next.A].Reference is LuaClosure:
                        var (slot, wanted) = (frame.Slot, frame.Wanted);
                        lua.Leave(start + next.A, LuaState.AllValues);
                        isRunning = !lua.Enter(slot, wanted);
                        break;
                    case Op.Call or Op.TailCall:
                        isRunning = !lua.Enter(start + next.A, next.B);
                        break;
                    case Op.Return:
                        lua.Leave(start + next.A, frame.Wanted);
                        isRunning = false;
                        break;
                    case >= Op.Add:
                        Replace(lua, 2, LuaOperators.Apply(lua, next.Op, lua[lua.Top - 2], lua[lua.Top - 1]));
                        break;
                    case Op.Index:
                        Replace(lua, 2, LuaOperators.Index(lua, lua[lua.Top - 2], lua[lua.Top - 1]));
                        break;
                    case Op.SetIndex:
                        LuaOperators.SetIndex(lua, lua[start + next.A], lua[start + next.A + 1], lua[lua.Top - 1]);
                        lua.Pop();
                        break;
                    default:
                        Execute(lua, frame, next);
                        break;
                }
            }
        }
    }

    /// <summary>Turns the arguments of the running call into its first local variables.</summary>
    public static void TakeArguments(LuaState lua, Prototype prototype)
    {
        var (first, end) = (lua.Frame.Base, lua.Frame.Base + prototype.Parameters);
        lua.SetTop(prototype.HasVarargs ? Math.Max(lua.Top, end) : end);
        if (!prototype.HasVarargs)
        {
            return;
        }
        var start = lua.Frame.Base = lua.Top;
        lua.Work.Spend(prototype.Parameters);
        for (var slot = first; slot < end; slot++)
        {
            lua.Push(lua[slot]);
        }
        lua.Push(prototype.HasArgTable ? Libraries.TableLibrary.Pack(lua, end, start - end) : null);
    }

    private static void Replace(LuaState lua, int operands, in LuaValue result)
    {
        for (; operands > 1; operands--)
        {
            lua.Pop();
        }
        lua[lua.Top - 1] = result;
    }

    /// <summary>Executes an instruction that does not jump.</summary>
    private static void Execute(LuaState lua, LuaFrame frame, in Instruction next)
    {
        var (slot, top) = (frame.Base + next.A, lua.Top);
        lua.Work.Spend(1);
        switch (next.Op)
        {
            case Op.Upvalue:
                var read = frame.Closure!.Upvalues[next.A];
                lua.Push(read.Slot < 0 ? read.Value : lua[read.Slot]);
                break;
            case Op.SetUpvalue when frame.Closure!.Upvalues[next.A] is { Slot: < 0 } closed:
                closed.Value = lua.Pop();
                break;
            case Op.SetUpvalue:
                lua[frame.Closure!.Upvalues[next.A].Slot] = lua.Pop();
                break;
            case Op.Global when lua.SlotOfGlobal(next.Constant.String) is >= 0 and var own:
                lua.Push(lua[own]);
                break;
            case Op.Global:
                lua.Push(LuaOperators.Index(lua, lua.Globals, next.Constant));
                break;
            case Op.SetGlobal when lua.SlotOfGlobal(next.Constant.String) is >= 0 and var own:
                lua[own] = lua.Pop();
                break;
            case Op.SetGlobal:
                lua.Globals.Set(lua, next.Constant, lua.Pop());
                break;
            case Op.Method:
                lua.Push(LuaOperators.Index(lua, lua[top - 1], next.Constant));
                (lua[top - 1], lua[top]) = (lua[top], lua[top - 1]);
                break;
            case Op.Varargs:
                var first = frame.Slot + 1 + frame.Closure!.Prototype.Parameters;
                lua.Work.Spend(frame.Base - first);
                for (var i = first; i < frame.Base; i++)
                {
                    lua.Push(lua[i]);
                }
                lua.SetTop(next.B == LuaState.AllValues ? lua.Top : top + next.B);
                break;
            case Op.Closure:
                lua.Push(Close(lua, frame, (Prototype)next.Constant.Reference!));
                break;
            case Op.NewTable:
                lua.Push(new LuaTable(lua, next.A, next.B));
                break;
            case Op.SetItems:
                lua[slot].Table!.Reserve(lua, next.B + top - slot - 1);
                lua.Work.Spend(top - slot);
                for (var i = slot + 1; i < top; i++)
                {
                    lua[slot].Table!.Set(lua, next.B + i - slot, lua[i]);
                }
                lua.SetTop(slot + 1);
                break;
            case Op.SetField:
                lua[slot].Table!.Set(lua, lua[top - 2], lua[top - 1]);
                lua.SetTop(top - 2);
                break;
            case Op.ForPrepare:
                PrepareCount(lua, slot);
                break;
            case Op.Concat:
                Replace(lua, next.A, LuaOperators.Concat(lua, top - next.A));
                break;
            default:
                Replace(lua, 1, LuaOperators.Apply(lua, next.Op, lua[top - 1]));
                break;
        }
    }

    private static LuaClosure Close(LuaState lua, LuaFrame frame, Prototype prototype)
    {
        lua.Memory.Count(LuaMemory.ClosureBytes + (LuaMemory.UpvalueBytes * prototype.Captures.Length));
        lua.Work.Spend(4 * (1 + prototype.Captures.Length));
        var upvalues = new Upvalue[prototype.Captures.Length];
        for (var i = 0; i < upvalues.Length; i++)
        {
            var (isLocal, index) = prototype.Captures[i];
            upvalues[i] = isLocal ? lua.Capture(frame.Base + index) : frame.Closure!.Upvalues[index];
        }
        return new LuaClosure(prototype, upvalues);
    }

    /// <summary>A numeric loop keeps its next counter, its limit and its step.</summary>
    private static void PrepareCount(LuaState lua, int slot)
    {
        for (var i = 0; i < 3; i++)
        {
            lua[slot + i] = LuaNumbers.Of(lua, lua[slot + i])
                ?? throw lua.Error($"'for' {(i == 0 ? "initial value" : i == 1 ? "limit" : "step")} must be a number");
        }
        // Lua 5.1 begins one step early, which can round the first value.
        var (first, step) = (lua[slot], lua[slot + 2]);
        lua[slot] = first.Number - step.Number + step.Number;
    }

    /// <summary>Pushes the counter and advances it. Returns whether the loop continues.</summary>
    private static bool TryCount(LuaState lua, int slot)
    {
        var (counter, limit, step) = (lua[slot], lua[slot + 1], lua[slot + 2]);
        lua.Push(counter);
        lua[slot] = counter.Number + step.Number;
        return step.Number > 0 ? counter.Number <= limit.Number : counter.Number >= limit.Number;
    }
}
