package cluster

// EmptyCommands returns a command of each kind that can be decoded.
func EmptyCommands() []Command { return emptyCommands() }

const SettingEnforcementInterval = settingEnforcementInterval
