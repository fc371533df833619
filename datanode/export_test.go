package datanode

const MaxResultWindow = maxResultWindow
