/// Lets the tasks that are ready run, `turns` times. `Task.yield()` can return before any of them has.
func letOtherTasksRun(turns: Int) async {
    for _ in 0..<turns { await Task.detached {}.value }
}
